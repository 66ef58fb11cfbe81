package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.http.MetricsServer;
import skep.spec.MetricsAddress;
import skep.text.Failures;

/// The TCP port on which this node answers `GET /metrics`, while the swarm has one. A port that is
/// taken is tried again, and reported once.
final class MetricsPort implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(MetricsPort.class.getName());
  private static final Duration RETRY = Duration.ofSeconds(10);

  private final NodeThread thread;
  private final Function<ApiRequest, CompletableFuture<ApiResponse>> api;
  private String wanted = "";
  private Optional<MetricsServer> server = Optional.empty();
  private boolean isRetryPlanned;

  MetricsPort(NodeThread thread, Function<ApiRequest, CompletableFuture<ApiResponse>> api) {
    this.thread = thread;
    this.api = api;
  }

  /// Any thread may call it; it takes effect soon.
  ///
  /// @param address empty: none
  void listen(String address) {
    thread.later(() -> change(address));
  }

  private synchronized void change(String address) {
    if (!address.equals(wanted)) {
      close();
      wanted = address;
      if (!wanted.isEmpty()) {
        open(true);
      }
    }
  }

  private void open(boolean isFirst) {
    try {
      server = Optional.of(new MetricsServer(MetricsAddress.parse(wanted), api));
      LOG.log(Level.INFO, "metrics are at http://" + wanted + "/metrics");
    } catch (IOException | IllegalArgumentException e) {
      if (isFirst) {
        LOG.log(
            Level.WARNING,
            () ->
                "no metrics of this node over TCP: %s; free the port, or: skep swarm update --metrics-addr ADDRESS:PORT"
                    .formatted(Failures.message(e)));
      }
      retry();
    }
  }

  private void retry() {
    if (!isRetryPlanned) {
      isRetryPlanned = true;
      thread.later(RETRY, this::again);
    }
  }

  private synchronized void again() {
    isRetryPlanned = false;
    if (server.isEmpty() && !wanted.isEmpty()) {
      open(false);
    }
  }

  @Override
  public synchronized void close() {
    wanted = "";
    server.ifPresent(MetricsServer::close);
    server = Optional.empty();
  }
}
