package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/// Sends requests for the host name `web` at a fixed rate, each on a new connection and without
/// waiting for earlier responses. It counts those that fail, and those that take over 300 ms.
///
/// A JVM's first requests are slow, so slow ones count only once the client {@link #isSteady}.
final class SteadyClient {
  /// Not HTTP/1.0, for which a route would close its connection to the task too.
  static final String GET = "GET / HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n";

  static final String POST =
      "POST / HTTP/1.1\r\nHost: web\r\nConnection: close\r\nContent-Length: 6\r\n\r\nitem=1";

  private static final Duration SLOW = Duration.ofMillis(300);
  private static final int MOST_AT_ONCE = 2000;

  private final List<InetSocketAddress> addresses;
  private final int timeoutMillis;
  private final List<String> requests;
  private final AtomicInteger asked = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();
  private final AtomicInteger slow = new AtomicInteger();
  private final AtomicInteger fastInARow = new AtomicInteger();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
  private final Semaphore atOnce = new Semaphore(MOST_AT_ONCE);
  private volatile boolean isSteady;

  record Report(int asked, int failed, int slow, String firstFailures) {}

  /// @param timeout for connecting and for each read
  /// @param requests which it sends in turn
  SteadyClient(InetSocketAddress address, Duration timeout, String... requests) {
    this(List.of(address), timeout, requests);
  }

  /// Begins at each address in turn. Like a browser, it tries the next one if it cannot connect.
  SteadyClient(List<InetSocketAddress> addresses, Duration timeout, String... requests) {
    this.addresses = addresses;
    this.timeoutMillis = (int) timeout.toMillis();
    this.requests = List.of(requests);
  }

  /// Sends GET requests until the file `stop` exists.
  static Report ask(InetSocketAddress address, int perSecond, Path stop)
      throws InterruptedException {
    return new SteadyClient(address, Duration.ofSeconds(5), GET)
        .run(perSecond, () -> Files.exists(stop));
  }

  /// Whether a second's worth of requests in a row have been fast.
  boolean isSteady() {
    return isSteady;
  }

  int asked() {
    return asked.get();
  }

  /// Returns when `isOver` holds and all requests have ended.
  Report run(int perSecond, BooleanSupplier isOver) throws InterruptedException {
    long pause = TimeUnit.SECONDS.toNanos(1) / perSecond;
    long next = System.nanoTime();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      while (!isOver.getAsBoolean()) {
        if (!isSteady && fastInARow.get() >= perSecond) {
          slow.set(0);
          isSteady = true;
        }
        atOnce.acquire();
        int number = asked.getAndIncrement();
        threads.execute(() -> send(number, requests.get(number % requests.size())));
        next += pause;
        TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
      }
    }
    return new Report(asked.get(), failed.get(), slow.get(), String.join("; ", failures));
  }

  private Socket connect(int number) throws IOException {
    for (int attempt = 1; ; attempt++) {
      var socket = new Socket();
      try {
        socket.connect(addresses.get((number + attempt) % addresses.size()), timeoutMillis);
        return socket;
      } catch (IOException e) {
        socket.close();
        if (attempt == addresses.size()) {
          throw e;
        }
      }
    }
  }

  private void send(int number, String request) {
    long begun = System.nanoTime();
    try (var socket = connect(number)) {
      socket.setSoTimeout(timeoutMillis);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      var response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      if (!response.startsWith("HTTP/1.") || !response.contains(" 200 ")) {
        fail("answered " + response.lines().findFirst().orElse("nothing"));
      }
    } catch (IOException e) {
      fail(String.valueOf(e.getMessage()));
    } finally {
      atOnce.release();
      if (System.nanoTime() - begun > SLOW.toNanos()) {
        slow.incrementAndGet();
        fastInARow.set(0);
      } else {
        fastInARow.incrementAndGet();
      }
    }
  }

  private void fail(String how) {
    if (failed.incrementAndGet() <= 3) {
      failures.add(how + " at " + Instant.now());
    }
  }
}
