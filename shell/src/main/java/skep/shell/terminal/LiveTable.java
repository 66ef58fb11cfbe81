package skep.shell.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.Pacer;
import skep.health.DisplayWidth;
import skep.health.SafeText;

/// The table of a rollout at the bottom of a terminal, which is redrawn in place. Whatever else the
/// command prints appears above the table, and stays. The cursor is never hidden and rests below
/// the table, so an interrupted command has nothing to restore. Thread-safe.
public final class LiveTable {
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");
  private static final int STEP_WIDTH = 12;
  private static final Duration FRAME = Duration.ofMillis(100);

  /// Reading the terminal's size starts a process.
  private static final Duration SIZE_PERIOD = Duration.ofSeconds(2);

  /// The colour and the mark of a row. Several marks take turns, which makes a spinner.
  public enum RowState {
    ACTIVE(TextStyle.ACCENT, "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏", "|/-\\"),
    TROUBLED(TextStyle.WARNING, "⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏", "|/-\\"),
    WAITING(TextStyle.PLAIN, "·", "."),
    /// These rows are the first to go when the terminal is too low.
    DONE(TextStyle.GOOD, "✔", "+"),
    FAILED(TextStyle.BAD, "✖", "x");

    private final TextStyle style;
    private final String marks;
    private final String asciiMarks;

    RowState(TextStyle style, String marks, String asciiMarks) {
      this.style = style;
      this.marks = marks;
      this.asciiMarks = asciiMarks;
    }
  }

  /// @param deadline when the step ends at the latest
  public record TableRow(
      String name, String step, String detail, Optional<Instant> deadline, RowState state) {
    public TableRow(String name, String step, String detail) {
      this(name, step, detail, Optional.empty(), RowState.ACTIVE);
    }
  }

  private final Console terminal;
  private final Pacer pacer;
  private final Instant start;
  private final RedrawnLines screen;
  private final Map<String, TableRow> rows = new LinkedHashMap<>();
  private RawTerminal.Size size = new RawTerminal.Size(24, 80);
  private Instant sizeDue = Instant.MIN;

  /// Whether other output has begun a line, which the table must not split.
  private boolean isInLine;

  private boolean wasKept;
  private boolean isOnScreen;

  private LiveTable(Console terminal, Pacer pacer) {
    this.terminal = terminal;
    this.pacer = pacer;
    this.start = pacer.now();
    this.screen = new RedrawnLines(terminal, 0);
  }

  /// Runs a command whose console has a table, unless its terminal cannot redraw.
  public static Exit around(Console console, Pacer pacer, Function<Console, Exit> command) {
    var kind = console.environment().getOrDefault("TERM", "");
    if (!console.isTerminal() || kind.isEmpty()) {
      return command.apply(console);
    } else if (kind.equals("dumb")) {
      return command.apply(console.plain());
    }
    var table = new LiveTable(console, pacer);
    var live = console.with(table, table.above(console.out()), table.above(console.err()));
    var ended = new CountDownLatch(1);
    console.divertWarnings(Optional.of(live.err()));
    Thread.ofVirtual().name("skep-live-table").start(() -> table.animate(ended));
    try {
      return command.apply(live);
    } finally {
      ended.countDown();
      table.show(List.of());
      console.divertWarnings(Optional.empty());
    }
  }

  /// Moves the spinners and the clock while the command's own thread waits.
  private void animate(CountDownLatch ended) {
    try {
      while (!ended.await(FRAME.toMillis(), TimeUnit.MILLISECONDS)) {
        synchronized (this) {
          if (isOnScreen) {
            draw();
          }
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /// Ends a command that has succeeded with `result` and the time taken, if it showed a rollout.
  public static Exit conclude(Console console, Exit exit, String result) {
    var table = console.table();
    table.ifPresent(LiveTable::keep);
    if (exit == Exit.OK && table.isPresent() && table.get().wasKept()) {
      console.line("%s in %s".formatted(result, table.get().elapsed()));
    }
    return exit;
  }

  private synchronized boolean wasKept() {
    return wasKept;
  }

  /// Adds a row, or replaces the row of the same name.
  public synchronized void put(TableRow row) {
    rows.put(row.name(), row);
    draw();
  }

  /// Replaces all rows.
  public synchronized void show(List<TableRow> all) {
    rows.clear();
    all.forEach(row -> rows.put(row.name(), row));
    draw();
  }

  /// Prints the rows for the last time, without cutting anything. Later output goes below them.
  public synchronized void keep() {
    var last = List.copyOf(rows.values());
    wasKept |= !last.isEmpty();
    show(List.of());
    if (!last.isEmpty()) {
      lines(last, Integer.MAX_VALUE, false)
          .forEach(line -> Console.raw(terminal.out(), line + "\n"));
    }
    terminal.out().flush();
  }

  /// Takes the table off the screen until its next change, so that a question can be asked.
  public synchronized void erase() {
    isOnScreen = false;
    screen.erase();
    terminal.out().flush();
  }

  /// The time since the command began: `9 s`, `2 min 5 s`.
  public String elapsed() {
    long seconds = Math.max(1, Duration.between(start, pacer.now()).plusMillis(500).toSeconds());
    return seconds < 60 ? seconds + " s" : "%d min %d s".formatted(seconds / 60, seconds % 60);
  }

  private void draw() {
    if (rows.isEmpty()) {
      erase();
      return;
    } else if (isInLine) {
      return;
    }
    if (pacer.now().isAfter(sizeDue)) {
      size = ScreenRows.size(terminal.environment()).or(RawTerminal::size).orElse(size);
      sizeDue = pacer.now().plus(SIZE_PERIOD);
    }
    // The cursor needs a line, and some terminals wrap when the last column is written.
    int height = Math.max(1, size.rows() - 1);
    int width = size.columns() - 1;
    var shown = List.copyOf(rows.values());
    if (shown.size() >= height) {
      var open = shown.stream().sorted(Comparator.comparing(row -> row.state() == RowState.DONE));
      shown = open.limit(Math.max(1, height - 2)).toList();
    }
    var lines = lines(shown, width, true);
    if (shown.size() < rows.size()) {
      lines.add(cut("  and %d more".formatted(rows.size() - shown.size()), width));
    }
    isOnScreen = true;
    screen.paint(lines.stream().limit(height).toList());
    terminal.out().flush();
  }

  /// @param isLive false for the last print, which has no clock and no spinners
  private List<String> lines(List<TableRow> shown, int width, boolean isLive) {
    int names =
        shown.stream()
            .mapToInt(row -> DisplayWidth.of(row.name()))
            .reduce("SERVICE".length(), Math::max);
    int steps = shown.stream().mapToInt(row -> row.step().length()).reduce(STEP_WIDTH, Math::max);
    var header =
        "  " + padded("SERVICE", names) + padded("STEP", steps) + (isLive ? elapsed() : "");
    var lines = new ArrayList<String>();
    lines.add(TextStyle.BOLD.on(terminal, cut(header.stripTrailing(), width)));
    for (var row : shown) {
      var name = SafeText.line(mark(row.state(), isLive) + " " + padded(row.name(), names));
      var head = name + padded(row.step(), steps);
      var until =
          row.deadline().map(at -> "(until %s)".formatted(TIME.format(at.atZone(pacer.zone()))));
      // The detail is cut before the deadline is.
      int room = width - DisplayWidth.of(head) - until.map(text -> text.length() + 1).orElse(0);
      var tail = cut(SafeText.quoted(row.detail()).strip(), room) + " " + until.orElse("");
      var line = cut(SafeText.line(head + tail.strip()).stripTrailing(), width);
      // The colours come last, because they take no columns.
      var stepColoured = coloured(line, name.length(), name.length() + row.step().length(), row);
      lines.add(coloured(stepColoured, 0, 1, row));
    }
    return lines;
  }

  private char mark(RowState state, boolean isLive) {
    var marks = Terminals.isUnicode(terminal.environment()) ? state.marks : state.asciiMarks;
    long frame = Duration.between(start, pacer.now()).dividedBy(FRAME);
    return isLive || marks.length() == 1 ? marks.charAt(Math.floorMod(frame, marks.length())) : ' ';
  }

  private String coloured(String line, int from, int to, TableRow row) {
    return to > line.length()
        ? line
        : line.substring(0, from)
            + row.state().style.on(terminal, line.substring(from, to))
            + line.substring(to);
  }

  private static String padded(String text, int width) {
    return text + " ".repeat(width - DisplayWidth.of(text) + 2);
  }

  private String cut(String text, int width) {
    return DisplayWidth.cut(text, width, Terminals.isUnicode(terminal.environment()) ? "…" : "...");
  }

  private PrintStream above(PrintStream target) {
    var stream =
        new OutputStream() {
          @Override
          public void write(int octet) {
            write(new byte[] {(byte) octet}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) {
            if (length > 0) {
              printAbove(target, bytes, from, length);
            }
          }
        };
    return new PrintStream(stream, false, UTF_8);
  }

  private synchronized void printAbove(PrintStream target, byte[] bytes, int from, int length) {
    erase();
    target.write(bytes, from, length);
    target.flush();
    isInLine = bytes[from + length - 1] != '\n';
    draw();
  }
}
