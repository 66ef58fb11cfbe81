package skep.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// A program that is run inside a host: asks an address for a page so many times a second, each
/// time on a new connection and without waiting for the responses before, until a file appears.
/// Then it prints how many it asked, how many failed, how many took longer than 300 ms, and the
/// first failure.
///
/// Its own start is slow. So it counts slow requests only after a second's worth in a row were
/// fast, and then creates the file `STOP_FILE.steady`.
///
/// `SteadyClient ADDRESS PORT PER_SECOND STOP_FILE`
final class SteadyClient {
  /// For connecting and for each read; `-Dtimeout=SECONDS` changes it.
  private static final Duration LIMIT = Duration.ofSeconds(Long.getLong("timeout", 5));

  private static final Duration SLOW = Duration.ofMillis(300);
  private static final int MOST_AT_ONCE = 2000;

  /// Not HTTP/1.0, for which a route would close its connection to the task too.
  private static final String REQUEST = "GET / HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n";

  private final InetSocketAddress address;
  private final AtomicInteger failed = new AtomicInteger();
  private final AtomicInteger slow = new AtomicInteger();
  private final AtomicInteger fastInARow = new AtomicInteger();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
  private final Semaphore atOnce = new Semaphore(MOST_AT_ONCE);

  private SteadyClient(InetSocketAddress address) {
    this.address = address;
  }

  public static void main(String[] args) throws InterruptedException {
    var address = new InetSocketAddress(args[0], Integer.parseInt(args[1]));
    var report = ask(address, Integer.parseInt(args[2]), Path.of(args[3]));
    System.out.printf(
        "%d %d %d %s%n", report.asked(), report.failed(), report.slow(), report.firstFailures());
  }

  record Report(int asked, int failed, int slow, String firstFailures) {}

  /// The same in this JVM.
  static Report ask(InetSocketAddress address, int perSecond, Path stop)
      throws InterruptedException {
    var client = new SteadyClient(address);
    int asked = client.run(perSecond, stop);
    return new Report(
        asked, client.failed.get(), client.slow.get(), String.join("; ", client.failures));
  }

  private int run(int perSecond, Path stop) throws InterruptedException {
    int asked = 0;
    long pause = TimeUnit.SECONDS.toNanos(1) / perSecond;
    long next = System.nanoTime();
    boolean isSteady = false;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      while (!Files.exists(stop)) {
        if (!isSteady && fastInARow.get() >= perSecond) {
          isSteady = true;
          slow.set(0);
          Files.writeString(Path.of(stop + ".steady"), "");
        }
        atOnce.acquire();
        threads.execute(this::askOnce);
        asked++;
        next += pause;
        TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return asked;
  }

  private void askOnce() {
    long begun = System.nanoTime();
    try (var socket = new Socket()) {
      socket.setSoTimeout((int) LIMIT.toMillis());
      socket.connect(address, (int) LIMIT.toMillis());
      socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
      var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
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
