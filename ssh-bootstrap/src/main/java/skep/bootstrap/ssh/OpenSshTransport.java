package skep.bootstrap.ssh;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.bootstrap.host.RemoteHost.Stream;
import skep.text.Failures;

/// A connection by the system's `ssh`. All commands and sockets share one login.
final class OpenSshTransport implements Transport {
  private static final Duration CONTROL_TIMEOUT = Duration.ofSeconds(20);
  private static final int SSH_FAILED = 255;

  private final SshTarget target;
  private final OpenSshMaster master;
  private final CheckedKey key;

  /// Local sockets by the remote one that they lead to.
  private final Map<String, Path> forwards = new HashMap<>();

  OpenSshTransport(SshTarget target, OpenSshMaster master, CheckedKey key) {
    this.target = target;
    this.master = master;
    this.key = key;
  }

  @Override
  public Command exec(String line) throws IOException {
    return new Client(master.client("--", "host", line));
  }

  @Override
  public Optional<Stream> forward(String socket) throws IOException {
    var address = UnixDomainSocketAddress.of(localSocket(socket));
    return DaemonPing.responds(new Forwarded(SocketChannel.open(address)))
        ? Optional.of(new Forwarded(SocketChannel.open(address)))
        : Optional.empty();
  }

  private synchronized Path localSocket(String remote) throws IOException {
    var known = forwards.get(remote);
    if (known != null) {
      return known;
    }
    var local = master.directory().resolve("socket" + forwards.size());
    try (var request =
            new Client(master.client("-O", "forward", "-L", local + ":" + remote, "host"));
        var _ = new Deadline(request, CONTROL_TIMEOUT)) {
      if (request.awaitExit() != 0) {
        throw new IOException("ssh cannot forward " + remote + ": " + request.errors().strip());
      }
    } catch (InterruptedException _) {
      throw Failures.interrupted("interrupted");
    }
    forwards.put(remote, local);
    return local;
  }

  @Override
  public boolean isConnected() {
    return master.isAlive() && Files.exists(master.directory().resolve("control"));
  }

  @Override
  public List<CheckedKey> keys() {
    return List.of(key);
  }

  @Override
  public void storeKeys() throws IOException {
    if (key.standing() != KnownHosts.Standing.KNOWN) {
      var line = Files.readString(master.directory().resolve("known_hosts"));
      KnownHosts.append(target.keyFiles().user().getFirst(), line);
    }
  }

  @Override
  public void close() {
    master.close();
  }

  private record Forwarded(SocketChannel channel) implements Stream {
    @Override
    public InputStream in() {
      return Channels.newInputStream(channel);
    }

    @Override
    public OutputStream out() {
      return Channels.newOutputStream(channel);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  private final class Client implements Command {
    private final Process process;
    private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
    private final Thread errorReader;

    Client(Process process) {
      this.process = process;
      errorReader = Thread.ofPlatform().daemon().name("skep-ssh-stderr").start(this::readErrors);
    }

    private void readErrors() {
      try (var stream = process.getErrorStream()) {
        stream.transferTo(errors);
      } catch (IOException _) {
        // The command was closed.
      }
    }

    @Override
    public InputStream in() {
      return process.getInputStream();
    }

    @Override
    public OutputStream out() {
      return process.getOutputStream();
    }

    @Override
    public int awaitExit() throws IOException, InterruptedException {
      int exit = process.waitFor();
      errorReader.join(1000);
      if (exit == SSH_FAILED) {
        // A master closes its sessions just before it exits.
        for (int poll = 0; poll < 100 && isConnected(); poll++) {
          Thread.sleep(10);
        }
        if (!isConnected()) {
          throw new IOException("the connection broke");
        }
      }
      return exit;
    }

    @Override
    public String errors() {
      return errors.toString(UTF_8);
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
