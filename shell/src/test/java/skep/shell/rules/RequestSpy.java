package skep.shell.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.ClientApi;
import skep.shell.Run;

/// Runs commands and watches their requests, which tell a test how far a command has come.
final class RequestSpy implements DaemonDialer {
  private final VirtualSwarm swarm;
  private final DaemonDialer daemon;
  private final List<Consumer<String>> watchers = new CopyOnWriteArrayList<>();
  private volatile boolean isKilled;

  RequestSpy(VirtualSwarm swarm, int node) {
    this.swarm = swarm;
    this.daemon = DaemonDialer.unix(swarm.socket(node));
  }

  /// Completes before the request is sent that contains `text` for the given time.
  CompletableFuture<Void> seen(String text, int times) {
    var seen = new CompletableFuture<Void>();
    var count = new AtomicInteger();
    watchers.add(request -> {
      if (request.contains(text) && count.incrementAndGet() == times) {
        seen.complete(null);
      }
    });
    return seen.orTimeout(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  /// Holds the command before each request that `pattern` finds, until `action` has run.
  RequestSpy beforeEach(String pattern, Runnable action) {
    var wanted = Pattern.compile(pattern);
    watchers.add(request -> {
      if (wanted.matcher(request.lines().findFirst().orElse("")).find()) {
        action.run();
      }
    });
    return this;
  }

  /// The same for the first such request only.
  RequestSpy before(String pattern, Runnable action) {
    var isDone = new AtomicBoolean();
    return beforeEach(
        pattern,
        () -> {
          if (!isDone.getAndSet(true)) {
            action.run();
          }
        });
  }

  /// Receives the method and path of each request from now on.
  List<String> requests() {
    var requests = new CopyOnWriteArrayList<String>();
    var start = Pattern.compile("(GET|POST|DELETE) /[^ ?]*");
    watchers.add(request -> {
      var found = start.matcher(request);
      if (found.lookingAt()) {
        requests.add(found.group());
      }
    });
    return requests;
  }

  /// The command ends at its next request, which does not reach the daemon.
  void kill() {
    isKilled = true;
  }

  Run run(Map<String, String> environment, String line, String... typed) {
    return swarm.skep(environment, client(), line, typed);
  }

  private ApiClient client() {
    return ApiClient.over("daemon", "", this).withTimeout(ScriptedSwarm.REQUEST_TIMEOUT);
  }

  CompletableFuture<Run> inBackground(String line) {
    return swarm.inBackground(new ClientApi(client()), line);
  }

  @Override
  public Connection dial() throws IOException {
    var connection = daemon.dial();
    var watched =
        new FilterOutputStream(connection.out()) {
          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            var text = new String(bytes, offset, length, ISO_8859_1);
            watchers.forEach(watcher -> watcher.accept(text));
            if (isKilled) {
              // Not an IOException, after which a waiting command would try again.
              connection.close();
              throw new UserError(Exit.INTERRUPTED, "killed by the test", "");
            }
            out.write(bytes, offset, length);
          }
        };
    return new StreamConnection(connection.in(), watched, connection);
  }
}
