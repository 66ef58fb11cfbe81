package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import skep.base.testing.Await;

/// Requests the page at a published port until it is closed, each time on a new connection.
final class PageClient implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(3);

  private final Set<String> seen = ConcurrentHashMap.newKeySet();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile boolean isClosed;

  /// Starts once the port serves `first`.
  PageClient(int port, String first) {
    awaitPage(port, first);
    Thread.startVirtualThread(() -> {
      while (!isClosed) {
        seen.add(page(port));
        requests.incrementAndGet();
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    });
    awaitRequests();
  }

  /// The body of a response with status 200, or else what went wrong.
  private static String page(int port) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) Await.LIMIT.toMillis());
      socket.getOutputStream().write("GET / HTTP/1.1\r\nHost: web\r\n\r\n".getBytes(UTF_8));
      var response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      return response.startsWith("HTTP/1.1 200")
          ? response.split("\r\n\r\n", 2)[1]
          : "failed: response \"" + response + "\"";
    } catch (IOException e) {
      return "failed: " + e;
    }
  }

  private static void awaitPage(int port, String expected) {
    await(
        () -> "the page is " + expected + ", not " + page(port), () -> page(port).equals(expected));
  }

  /// All distinct results of [#page] so far, after enough new requests to reach every replica.
  Set<String> results() {
    awaitRequests();
    return Set.copyOf(seen);
  }

  private void awaitRequests() {
    int wanted = requests.get() + 10;
    await("more requests have ended", () -> requests.get() >= wanted);
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
