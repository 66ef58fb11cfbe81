package skep.ingress.proxy;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import skep.ingress.DataPath;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.RequestLog;
import skep.ingress.control.ControlFrames;
import skep.ingress.control.ProxyRequest;
import skep.ingress.control.ProxyRequest.ServedTable;
import skep.ingress.control.ProxyResponse;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.tls.HostCertificates;

/// Runs a data path as the requests on a control socket tell it. Thread-safe.
final class ProxyServer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ProxyServer.class.getName());

  /// A proxy that has nothing to serve does not outlive a daemon that is gone.
  private static final Duration FIRST_TABLE_TIMEOUT = Duration.ofMinutes(2);

  private final HostCertificates certificates;
  private final ListeningSockets sockets;

  /// Completes when the proxy is to drain; fails after a bug.
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private volatile RequestLog requests = new RequestLog();
  private volatile Optional<LinuxDataPath> path = Optional.empty();

  ProxyServer(HostCertificates certificates, ListeningSockets sockets) {
    this.certificates = certificates;
    this.sockets = sockets;
  }

  /// Returns when the proxy has been told to drain, and has closed its ports.
  ///
  /// @throws CompletionException after a bug
  void serve(ServerSocketChannel control) {
    thread().start(() -> accept(control));
    CompletableFuture.delayedExecutor(FIRST_TABLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .execute(() -> {
          if (path.isEmpty()) {
            ended.complete(null);
          }
        });
    ended.join();
  }

  /// Waits until all connections have ended.
  void drain(Duration timeout) {
    int left = path.map(open -> open.drain(timeout)).orElse(0);
    if (left > 0) {
      LOG.log(
          Level.WARNING,
          "closing %d connections that are still open after %d s"
              .formatted(left, timeout.toSeconds()));
    }
  }

  @Override
  public void close() {
    path.ifPresent(DataPath::close);
    requests.awaitTaken();
  }

  private Thread.Builder thread() {
    return Thread.ofPlatform()
        .daemon()
        .name("skep-control")
        .uncaughtExceptionHandler((_, bug) -> ended.completeExceptionally(bug));
  }

  private void accept(ServerSocketChannel control) {
    try {
      while (true) {
        var client = control.accept();
        thread().start(() -> respond(client));
      }
    } catch (IOException e) {
      ended.completeExceptionally(e);
    }
  }

  private void respond(SocketChannel client) {
    try (client) {
      while (true) {
        var request = ControlFrames.read(client, ProxyRequest.class, Integer.MAX_VALUE);
        if (request.log().isPresent()) {
          var query = request.log().get();
          var log =
              query.isTaking() ? requests.take() : requests.from(query.from(), query.millis());
          ControlFrames.write(client, ProxyResponse.of(log));
        } else if (request.isDrain()) {
          try {
            stopAccepting();
            ControlFrames.write(client, ProxyResponse.EMPTY);
          } finally {
            ended.complete(null);
          }
          return;
        } else {
          ControlFrames.write(client, handle(request));
        }
      }
    } catch (IOException | InterruptedException e) {
      LOG.log(Level.DEBUG, "the daemon has disconnected", e);
    }
  }

  private synchronized void stopAccepting() {
    path.ifPresent(LinuxDataPath::stopAccepting);
  }

  synchronized ProxyResponse handle(ProxyRequest request) {
    request
        .certificates()
        .ifPresent(given -> certificates.replace(given.swarmId(), given.certificates()));
    var problems = request.table().map(this::apply).orElse(List.of());
    return path.map(open ->
            new ProxyResponse(
                problems,
                open.traffic(),
                open.routes(),
                open.canaries(),
                open.awaited(),
                open.healthCheckSeconds(),
                Optional.empty()))
        .orElse(ProxyResponse.EMPTY);
  }

  private List<PortProblem> apply(ServedTable given) {
    if (path.isEmpty()) {
      var settings =
          DataPathSettings.of(given.nodeId(), ended::completeExceptionally, certificates);
      requests = settings.requests();
      path = Optional.of(new LinuxDataPath(settings, sockets));
    }
    return path.get().apply(given.table()).problems();
  }
}
