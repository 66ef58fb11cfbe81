package skep.shell.bootstrap;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import skep.bootstrap.run.RunContext.RunListener;
import skep.project.kit.Pacer;
import skep.shell.kit.Console;
import skep.text.JsonText;
import skep.text.Value;
import skep.view.SafeText;

/// Progress of a run on standard error, a line for each thing that ended: `14:03:07 m2
/// docker.install ok 9.2s`. To a terminal also how far uploads are, in one line that is drawn over.
final class RunLines implements RunListener {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");
  private static final Duration REDRAW = Duration.ofMillis(100);

  /// To the end of the line.
  private static final String CLEAR = "\u001b[K";

  private final Console console;
  private final Pacer pacer;
  private final boolean isJson;
  private final Map<String, Instant> begun = new HashMap<>();
  private UploadBar bar = new UploadBar();
  private Instant barSince = Instant.MIN;

  /// When the bar was drawn last; never: {@link Instant#MIN}.
  private Instant drawn = Instant.MIN;

  private Duration uploading = Duration.ZERO;

  RunLines(Console console, Pacer pacer, boolean isJson) {
    this.console = console;
    this.pacer = pacer;
    this.isJson = isJson;
  }

  @Override
  public synchronized void step(String host, String id, String title, String state, String detail) {
    var now = pacer.now();
    if (state.equals("begin")) {
      begun.put(host + " " + id, now);
      if (!isJson) {
        return;
      }
    }
    var took = Duration.between(begun.getOrDefault(host + " " + id, now), now);
    if (id.endsWith(".bring")) {
      // hosts are brought things side by side: the longest is what it cost
      uploading = took.compareTo(uploading) > 0 ? took : uploading;
    }
    if (isJson) {
      console.warn(
          JsonText.write(
              Value.noFields()
                  .with("time", now.toString())
                  .with("host", host)
                  .with("step", id)
                  .with("state", state)
                  .with("ms", took.toMillis())
                  .with("detail", detail)));
      return;
    }
    var word = state.equals("done") ? "ok" : state;
    line(
        host
            + " "
            + id
            + " "
            + word
            + " "
            + seconds(took)
            + (detail.isEmpty() ? "" : ": " + detail));
  }

  /// How long bringing things took.
  synchronized Duration uploading() {
    return uploading;
  }

  @Override
  public synchronized void upload(String host, String what, long sent, long total) {
    var now = pacer.now();
    if (isJson) {
      uploadEvent(host, what, sent, total, now);
    }
    if (isJson || !console.isTerminal() || total <= 0) {
      return;
    }
    if (bar.isIdle()) {
      bar = new UploadBar();
      barSince = now;
      drawn = Instant.MIN;
    }
    bar.add(host, what, sent, total);
    if (bar.isIdle()) {
      erase();
    } else if (drawn.plus(REDRAW).isBefore(now)) {
      drawn = now;
      draw("\r" + SafeText.line(bar.text(Duration.between(barSince, now))) + CLEAR);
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

  private void erase() {
    if (drawn.isAfter(Instant.MIN)) {
      draw("\r" + CLEAR);
    }
  }

  private void draw(String text) {
    console.out().flush();
    Console.raw(console.err(), text);
    console.err().flush();
  }

  @Override
  public synchronized void say(String text) {
    line(text);
  }

  private void line(String text) {
    erase();
    console.warn(TIME.format(pacer.now().atZone(ZoneId.systemDefault())) + " " + text);
  }

  static String seconds(Duration took) {
    return String.format(Locale.ROOT, "%.1fs", (double) took.toMillis() / 1000);
  }

  /// Progress of uploads, as one line of a terminal: `[#####-----] 52% 31 of 60 MiB 11.2 MiB/s m1
  /// 60% m2 48%`. Not thread-safe.
  static final class UploadBar {
    private static final int CELLS = 20;
    private static final double MIB = 1024.0 * 1024;
    private static final int WIDTH = 79;

    /// By host and what it is brought.
    private final TreeMap<String, Part> parts = new TreeMap<>();

    private record Part(String host, long sent, long total) {}

    void add(String host, String what, long sent, long total) {
      parts.put(host + " " + what, new Part(host, sent, total));
    }

    /// Whether nothing is on its way.
    boolean isIdle() {
      return parts.values().stream().allMatch(part -> part.sent() >= part.total());
    }

    /// @param took since the first byte
    String text(Duration took) {
      long sent = parts.values().stream().mapToLong(Part::sent).sum();
      long total = Math.max(1, parts.values().stream().mapToLong(Part::total).sum());
      int full = (int) (CELLS * sent / total);
      double seconds = Math.max(0.001, took.toMillis() / 1000.0);
      var text =
          new StringBuilder(
              String.format(
                  Locale.ROOT,
                  "[%s%s] %d%%  %.0f of %.0f MiB  %.1f MiB/s",
                  "#".repeat(full),
                  "-".repeat(CELLS - full),
                  100 * sent / total,
                  sent / MIB,
                  total / MIB,
                  sent / MIB / seconds));
      parts
          .values()
          .forEach(
              part -> {
                if (part.sent() < part.total()) {
                  text.append("  ").append(part.host()).append(' ');
                  text.append(100 * part.sent() / part.total()).append('%');
                }
              });
      return text.length() <= WIDTH ? text.toString() : text.substring(0, WIDTH);
    }
  }
}
