package skep.cluster.api.http;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/// An HTTP client for the swarm ports of managers. It starts with its first request, because it has
/// a thread and many nodes never send one. Thread-safe.
///
/// A manager knows a client by the certificate of the connection's handshake. So when the TLS
/// context changes, later requests use new connections; running requests and streams finish on the
/// old ones.
final class PeerHttp implements AutoCloseable {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Supplier<SSLContext> tls;
  private final Duration connectTimeout;

  /// The last one is current; the others take no more requests.
  private final List<HttpClient> clients = new ArrayList<>();

  private boolean isStale;

  PeerHttp(Supplier<SSLContext> tls, Duration connectTimeout) {
    this.tls = tls;
    this.connectTimeout = connectTimeout;
  }

  /// Fails with an {@link IOException} after {@link #close}.
  synchronized <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, BodyHandler<T> body) {
    return threads.isShutdown()
        ? CompletableFuture.failedFuture(new IOException("closed"))
        : current().sendAsync(request, body);
  }

  /// Later requests use new connections.
  synchronized void reconnect() {
    isStale = true;
  }

  /// Threads for work that blocks. They are interrupted by {@link #close}.
  Executor threads() {
    return threads;
  }

  private HttpClient current() {
    var context = tls.get();
    if (clients.isEmpty() || isStale || !clients.getLast().sslContext().equals(context)) {
      isStale = false;
      clients.removeIf(HttpClient::isTerminated);
      clients.forEach(HttpClient::shutdown);
      clients.add(
          HttpClient.newBuilder()
              .sslContext(context)
              .version(HttpClient.Version.HTTP_1_1)
              .connectTimeout(connectTimeout)
              .executor(threads)
              .build());
    }
    return clients.getLast();
  }

  @Override
  public synchronized void close() {
    clients.forEach(HttpClient::shutdownNow);
    clients.clear();
    threads.shutdownNow();
  }
}
