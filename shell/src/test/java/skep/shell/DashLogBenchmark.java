package skep.shell;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.model.ModelJson;
import skep.protocol.LogLine;

/// The dashboard's log view with 10,000 lines a second: the time from a key to its drawing, memory
/// and CPU, beside `skep logs -f`. `-Dskep.seconds=N` sets the length of each measurement.
@Tag("slow")
@Tag("long")
@Timeout(600)
final class DashLogBenchmark {
  private static final int LINES_PER_SECOND = 10_000;
  private static final int BUNCH = 100;
  private static final int KEYS = 40;
  private static final Duration WATCHED = Duration.ofSeconds(Long.getLong("skep.seconds", 30));

  private final AtomicLong written = new AtomicLong();

  @Test
  void what_a_fast_log_costs(@TempDir Path directory) throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "needs util-linux's script");
    var socket = directory.resolve("s");
    var isOver = new AtomicBoolean();
    try (var daemon = DashBenchmark.daemon(socket, 7, 41)) {
      var writer = Thread.ofPlatform().daemon().start(() -> write(daemon, isOver));
      try (var dash = new Pty(socket, 120, 36, Pty.skep("dash"))) {
        dash.await("HEALTHY");
        dash.type("3l");
        dash.await("following");
        measure("dashboard, warming up", dash);
        measure("dashboard, following", dash);
        keys("following", dash, 'Ā');
        dash.type("\033[5~");
        measure("dashboard, scrolled up", dash);
        keys("scrolled up", dash, 'Ā' + KEYS);
      }
      while (daemon.logFollowers() > 0) {
        Thread.sleep(20);
      }
      try (var logs = new Pty(socket, 120, 36, Pty.skep("logs -f --all > /dev/null"))) {
        while (daemon.logFollowers() == 0) {
          Thread.sleep(20);
        }
        measure("skep logs -f, warming up", logs);
        measure("skep logs -f", logs);
      }
      isOver.set(true);
      writer.join();
    }
  }

  private void measure(String what, Pty program) throws IOException {
    long before = written.get();
    double cpu = program.cpu(() -> LockSupport.parkNanos(WATCHED.toNanos()));
    System.out.printf(
        "%s: %d lines/s, %.1f %% of a core, %d MB%n",
        what, (written.get() - before) / WATCHED.toSeconds(), cpu, program.memory() >> 20);
  }

  /// Types letters that no other text has into the filter's field, and then cancels it.
  private static void keys(String what, Pty dash, int firstLetter) {
    dash.type("&");
    var nanos = new ArrayList<Long>();
    for (int i = 0; i < KEYS; i++) {
      var letter = Character.toString(firstLetter + i);
      LockSupport.parkNanos(Duration.ofMillis(37).toNanos());
      nanos.add(dash.seenAfter(() -> dash.type(letter), letter));
    }
    dash.seenAfter(() -> dash.type("\033"), "errors");
    Collections.sort(nanos);
    System.out.printf(
        "key to screen, %s: median %d ms, p95 %d ms%n",
        what, nanos.get(KEYS / 2) / 1_000_000, nanos.get(KEYS * 95 / 100) / 1_000_000);
  }

  /// Three tasks write an access log, and a fourth writes JSON. A slow reader lowers the rate.
  private void write(FakeDaemon daemon, AtomicBoolean isOver) {
    long due = System.nanoTime();
    while (!isOver.get()) {
      var lines = new StringBuilder();
      for (int i = 0; i < BUNCH; i++) {
        long number = written.incrementAndGet();
        var text =
            number % 4 == 0
                ? "{\"level\":30,\"msg\":\"order accepted\",\"order\":" + number + "}"
                : "192.0.2.7 - - \"GET /items/"
                    + number
                    + " HTTP/1.1\" 200 615 \"-\" \"curl/8.5.0\"";
        var line = LogLine.of(Instant.now(), "t" + number % 4, false, text, false, false);
        lines
            .append(ModelJson.write(line.of("n1", "node-1", "s0", "service-0." + number % 4)))
            .append('\n');
      }
      daemon.log(lines.toString());
      due =
          Math.max(
              due + 1_000_000_000L * BUNCH / LINES_PER_SECOND, System.nanoTime() - 100_000_000);
      LockSupport.parkNanos(due - System.nanoTime());
    }
  }
}
