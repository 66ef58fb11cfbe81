package skep.shell.service;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.protocol.SocketBridge;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferStream;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.text.Failures;

/// `skep forward`: listens on this machine's loopback address and carries each connection to a port
/// of a task. The task is looked up for each connection, so a replaced one is followed.
public final class PortForward implements AutoCloseable {
  private static final Pattern PORTS = Pattern.compile("(?:(\\d{1,5}):)?(\\d{1,5})(?:/tcp)?");
  private static final int PORT_MAX = 65_535;
  private static final int UNPRIVILEGED_MIN = 1024;
  private static final String LOOPBACK = "127.0.0.1";

  private final CommandContext context;
  private final String name;
  private final List<ServerSocket> listeners = new ArrayList<>();
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();

  /// @param local 0: any free port
  record PortPair(int local, int remote) {
    static PortPair parse(String text) {
      var match = PORTS.matcher(text);
      if (match.matches()) {
        int remote = Integer.parseInt(match.group(2));
        int local = match.group(1) == null ? remote : Integer.parseInt(match.group(1));
        if (remote > 0 && remote <= PORT_MAX && local <= PORT_MAX) {
          return new PortPair(local, remote);
        }
      }
      throw UserError.usage(
          "invalid port \"%s\"".formatted(text),
          "write a TCP port as PORT or LOCAL:PORT, such as 5432 or 15432:5432");
    }
  }

  private PortForward(CommandContext context, String name) {
    this.context = context;
    this.name = name;
  }

  public static Command command() {
    return Command.of("forward", "Reach a port of a service from this machine, until Ctrl-C")
        .takes(new Positionals("SERVICE|TASK [LOCAL:]PORT...", 2, Integer.MAX_VALUE, false))
        .examples("skep forward db 5432", "skep forward shop_web.2 8080:80 9229")
        .readsProject()
        .runs(PortForward::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var name = arguments.positional(0);
    var pairs = arguments.positionals().stream().skip(1).map(PortPair::parse).toList();
    try (var forward = new PortForward(context, name)) {
      for (var pair : pairs) {
        forward.listen(pair);
      }
      forward.open(Map.of()).close();
      for (int i = 0; i < pairs.size(); i++) {
        forward.serve(forward.listeners.get(i), pairs.get(i).remote());
      }
      context.console().out().flush();
      while (true) {
        context.pacer().pause(Duration.ofHours(1));
      }
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot forward to " + name + ": " + Failures.message(e), "");
    } catch (InterruptedException _) {
      return Exit.INTERRUPTED;
    }
  }

  private void listen(PortPair pair) throws IOException {
    var listener = new ServerSocket();
    listeners.add(listener);
    try {
      listener.bind(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), pair.local()));
    } catch (IOException e) {
      var reason = Failures.message(e);
      int other = pair.local() < UNPRIVILEGED_MIN ? 8000 : 10_000;
      throw new UserError(
          Exit.CONFLICT,
          reason.contains("in use")
              ? "local port %d is in use".formatted(pair.local())
              : "cannot listen on local port %d: %s".formatted(pair.local(), reason),
          "choose another: `skep forward %s %d:%d`, or 0:%3$d for any free port"
              .formatted(
                  name,
                  pair.local() + (pair.local() + other > PORT_MAX ? -other : other),
                  pair.remote()));
    }
  }

  private void serve(ServerSocket listener, int port) {
    context.line("%s:%d -> %s:%d".formatted(LOOPBACK, listener.getLocalPort(), name, port));
    Thread.ofPlatform().daemon().name("skep-forward-accept").start(() -> accept(listener, port));
  }

  private void accept(ServerSocket listener, int port) {
    while (!listener.isClosed()) {
      try {
        var client = listener.accept();
        clients.add(client);
        Thread.ofPlatform().daemon().name("skep-forward").start(() -> carry(client, port));
      } catch (IOException e) {
        if (!listener.isClosed()) {
          context.warn("cannot accept a connection: " + Failures.message(e));
          LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        }
      }
    }
  }

  private void carry(Socket client, int port) {
    try (client;
        var stream = open(Map.of(TaskTransfers.PORT, String.valueOf(port)))) {
      SocketBridge.join(client, stream);
    } catch (IOException | ApiException | UnreachableException | UserError e) {
      if (clients.contains(client)) {
        context.warn("connection to %s:%d: %s".formatted(name, port, ApiException.reason(e)));
      }
    } finally {
      clients.remove(client);
    }
  }

  private TransferStream open(Map<String, String> params) throws IOException {
    var stream = TaskTarget.find(context, name).open(context, TaskTransfers.CONNECT, params);
    try {
      var _ = stream.readText();
      return stream;
    } catch (IOException e) {
      stream.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    for (var listener : listeners) {
      listener.close();
    }
    for (var client : List.copyOf(clients)) {
      clients.remove(client);
      client.close();
    }
  }
}
