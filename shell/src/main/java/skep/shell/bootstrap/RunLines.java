package skep.shell.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import skep.bootstrap.run.RunContext.RunListener;
import skep.common.Pacer;
import skep.shell.terminal.Console;
import skep.shell.terminal.RedrawnLines;
import skep.text.JsonText;
import skep.text.Value;

/// Prints the progress of a run. A terminal has the [HostLines] redrawn in place; what stays goes
/// to standard error.
final class RunLines implements RunListener {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");
  private static final Duration REDRAW = Duration.ofMillis(200);

  /// After so long without output, a log is told what is going on.
  private static final Duration SILENCE_MAX = Duration.ofSeconds(20);

  /// Lines that scroll off a terminal cannot be redrawn.
  private static final int DRAWN_MAX = 16;

  enum Detail {
    HOSTS,
    /// Also a row for each step that ended: `14:03:07 web-2 docker.install ok 9.2s`.
    STEPS,
    JSON
  }

  private final Console console;
  private final Pacer pacer;
  private final Detail detail;
  private final UnaryOperator<String> shown;
  private final boolean isDrawn;
  private final RedrawnLines screen;
  private final Map<String, Instant> begun = new HashMap<>();
  private HostLines hosts;
  private boolean isOpen;
  private Instant printed = Instant.MIN;
  private Duration uploading = Duration.ZERO;

  /// @param shown gives the name that people see for a name of the inventory
  RunLines(Console console, Pacer pacer, Detail detail, UnaryOperator<String> shown) {
    this.console = console;
    this.pacer = pacer;
    this.detail = detail;
    this.shown = shown;
    this.isDrawn = console.isTerminal() && detail == Detail.HOSTS;
    this.screen = new RedrawnLines(console, isDrawn ? console.width() : 0);
    this.hosts = new HostLines(shown);
  }

  /// Starts with no lines, and keeps them current until the result is closed. Meanwhile nothing
  /// else may print.
  synchronized Pacer.Watch open() {
    hosts = new HostLines(shown);
    isOpen = true;
    printed = pacer.now();
    var ticker =
        Thread.startVirtualThread(() -> {
          try {
            while (true) {
              Thread.sleep(REDRAW);
              tick();
            }
          } catch (InterruptedException _) {
            // Closed.
          }
        });
    return () -> {
      close();
      ticker.interrupt();
    };
  }

  private synchronized void close() {
    isOpen = false;
    if (isDrawn) {
      screen.redraw(List.of());
      hosts.lines(hosts::hasResult, pacer.now()).forEach(console::warn);
    }
  }

  synchronized void tick() {
    var now = pacer.now();
    if (isOpen && isDrawn) {
      var all = hosts.lines(_ -> true, now);
      var lines = all.size() <= DRAWN_MAX ? all : hosts.lines(hosts::isWorking, now);
      screen.redraw(lines.stream().limit(DRAWN_MAX).toList());
      console.out().flush();
    } else if (isOpen && detail != Detail.JSON && !now.isBefore(printed.plus(SILENCE_MAX))) {
      var working = hosts.lines(hosts::isWorking, now);
      if (!working.isEmpty()) {
        say("working: " + String.join("; ", working).replaceAll(" {2,}", ": "));
      }
    }
  }

  /// After so many steps, the host has that role.
  synchronized void expect(String host, long steps, String role) {
    hosts.expect(host, steps, role);
  }

  /// Ends the line of a host whose steps were not known before.
  synchronized void finish(String host, String outcome) {
    hosts.finish(host, outcome);
    printResult(host);
  }

  /// Whether people were shown how the host ended.
  synchronized boolean hasResult(String host) {
    return detail != Detail.JSON && hosts.hasResult(host);
  }

  private void printResult(String host) {
    if (!isDrawn && hasResult(host)) {
      hosts.lines(host::equals, pacer.now()).forEach(this::say);
    }
  }

  @Override
  public synchronized void step(String host, String id, String title, String state, String cause) {
    var now = pacer.now();
    if (state.equals("begin")) {
      begun.put(host + " " + id, now);
    }
    var took = Duration.between(begun.getOrDefault(host + " " + id, now), now);
    if (id.endsWith(".bring")) {
      // hosts are brought things side by side: the longest is what it cost
      uploading = took.compareTo(uploading) > 0 ? took : uploading;
    }
    if (detail == Detail.JSON) {
      console.warn(
          JsonText.write(
              Value.noFields()
                  .with("time", now.toString())
                  .with("host", host)
                  .with("step", id)
                  .with("state", state)
                  .with("ms", took.toMillis())
                  .with("detail", cause)));
    } else if (detail == Detail.STEPS && !state.equals("begin")) {
      var word = state.equals("done") ? "ok" : state;
      say(
          String.join(" ", shown.apply(host), id, word, seconds(took))
              + (cause.isEmpty() ? "" : ": " + cause));
    }
    switch (state) {
      case "begin" -> hosts.begin(host, title, now);
      case "failed" -> hosts.fail(host, title, cause);
      default -> hosts.end(host, took);
    }
    printResult(host);
  }

  @Override
  public synchronized void waiting(String host, String goal) {
    hosts.begin(host, "waiting until " + goal, pacer.now());
  }

  /// How long bringing things took.
  synchronized Duration uploading() {
    return uploading;
  }

  @Override
  public synchronized void upload(String host, String what, long sent, long total) {
    hosts.upload(host, sent, total);
    if (detail == Detail.JSON) {
      uploadEvent(host, what, sent, total, pacer.now());
    }
  }

  /// One when it begins and one when it ends.
  private void uploadEvent(String host, String what, long sent, long total, Instant now) {
    var key = host + " " + what;
    boolean isFirst = begun.putIfAbsent(key, now) == null;
    if (isFirst || sent >= total) {
      var took = Duration.between(begun.getOrDefault(key, now), now);
      console.warn(
          JsonText.write(
              Value.noFields()
                  .with("time", now.toString())
                  .with("host", host)
                  .with("upload", what.toLowerCase(Locale.ROOT))
                  .with("bytes", sent)
                  .with("of", total)
                  .with("ms", took.toMillis())));
    }
  }

  @Override
  public void warn(String host, String text) {
    say("warning: %s: %s".formatted(shown.apply(host), text));
  }

  @Override
  public synchronized void say(String text) {
    screen.redraw(List.of());
    printed = pacer.now();
    console.warn(TIME.format(printed.atZone(pacer.zone())) + " " + text);
  }

  static String seconds(Duration took) {
    return String.format(Locale.ROOT, "%.1fs", (double) took.toMillis() / 1000);
  }
}
