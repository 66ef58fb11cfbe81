package skep.api.http;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;

/// An HTTP client for the swarm ports of managers. It starts with its first request, because it has
/// a thread and many nodes never send one. Thread-safe.
final class PeerHttp implements AutoCloseable {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final SSLContext tls;
  private final Duration connectTimeout;
  private Optional<HttpClient> client = Optional.empty();

  PeerHttp(SSLContext tls, Duration connectTimeout) {
    this.tls = tls;
    this.connectTimeout = connectTimeout;
  }

  /// Fails with an {@link IOException} after {@link #close}.
  <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, BodyHandler<T> body) {
    return started()
        .map(http -> http.sendAsync(request, body))
        .orElseGet(() -> CompletableFuture.failedFuture(new IOException("closed")));
  }

  /// Threads for work that blocks. They are interrupted by {@link #close}.
  Executor threads() {
    return threads;
  }

  private synchronized Optional<HttpClient> started() {
    if (client.isEmpty() && !threads.isShutdown()) {
      client =
          Optional.of(
              HttpClient.newBuilder()
                  .sslContext(tls)
                  .version(HttpClient.Version.HTTP_1_1)
                  .connectTimeout(connectTimeout)
                  .executor(threads)
                  .build());
    }
    return client;
  }

  @Override
  public synchronized void close() {
    client.ifPresent(HttpClient::shutdownNow);
    client = Optional.empty();
    threads.shutdownNow();
  }
}
