package skep.shell.kit;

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
import java.util.function.Function;
import skep.common.Exit;
import skep.common.Pacer;
import skep.view.DisplayWidth;
import skep.view.SafeText;

/// The table of a rollout at the bottom of a terminal, which is redrawn in place. Whatever else the
/// command prints appears above the table, and stays. The cursor is never hidden and rests below
/// the table, so an interrupted command has nothing to restore. Thread-safe.
public final class LiveTable {
  private static final TableRow HEADER = new TableRow("SERVICE", "STEP", "");
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss");
  private static final int STEP_WIDTH = 12;

  /// Reading the terminal's size starts a process.
  private static final Duration SIZE_PERIOD = Duration.ofSeconds(2);

  /// @param deadline when the step ends at the latest
  /// @param isDone whether the row is among the first to go when the terminal is too low
  public record TableRow(
      String name, String step, String detail, Optional<Instant> deadline, boolean isDone) {
    public TableRow(String name, String step, String detail) {
      this(name, step, detail, Optional.empty(), false);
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

  private LiveTable(Console terminal, Pacer pacer) {
    this.terminal = terminal;
    this.pacer = pacer;
    this.start = pacer.now();
    this.screen = new RedrawnLines(terminal, 0);
  }

  /// Runs a command whose console has a table, unless it is quiet or its terminal cannot redraw.
  public static Exit around(
      CommandContext context, Arguments arguments, Function<CommandContext, Exit> command) {
    var console = context.console();
    var kind = console.environment().getOrDefault("TERM", "");
    if (!console.isTerminal() || kind.isEmpty() || arguments.isOn("--quiet")) {
      return command.apply(context);
    } else if (kind.equals("dumb")) {
      return command.apply(context.with(console.plain()));
    }
    var table = new LiveTable(console, context.pacer());
    try {
      return command.apply(
          context.with(
              console.with(table, table.above(console.out()), table.above(console.err()))));
    } finally {
      table.show(List.of());
    }
  }

  /// Ends a command that has succeeded with `result` and the time taken, if it showed a rollout.
  public static Exit conclude(CommandContext context, Exit exit, String result) {
    var table = context.console().table();
    table.ifPresent(LiveTable::keep);
    if (exit == Exit.OK && table.isPresent() && table.get().wasKept()) {
      context.line("%s in %s".formatted(result, table.get().elapsed()));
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
    lines(last, Integer.MAX_VALUE).forEach(terminal::line);
    terminal.out().flush();
  }

  /// Takes the table off the screen until its next change, so that a question can be asked.
  synchronized void erase() {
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
      var open = shown.stream().sorted(Comparator.comparing(TableRow::isDone));
      shown = open.limit(Math.max(1, height - 2)).toList();
    }
    var lines = lines(shown, width);
    if (shown.size() < rows.size()) {
      lines.add(cut("and %d more".formatted(rows.size() - shown.size()), width));
    }
    screen.redraw(lines.stream().limit(height).toList());
    terminal.out().flush();
  }

  private List<String> lines(List<TableRow> shown, int width) {
    var all = new ArrayList<>(shown);
    if (!all.isEmpty()) {
      all.addFirst(HEADER);
    }
    int names = all.stream().mapToInt(row -> DisplayWidth.of(row.name())).max().orElse(0);
    int steps = all.stream().mapToInt(row -> row.step().length()).reduce(STEP_WIDTH, Math::max);
    var lines = new ArrayList<String>();
    for (var row : all) {
      var head = padded(row.name(), names) + padded(row.step(), steps);
      var until =
          row.deadline().map(at -> "(until %s)".formatted(TIME.format(at.atZone(pacer.zone()))));
      // The detail is cut before the deadline is.
      int room = width - DisplayWidth.of(head) - until.map(text -> text.length() + 1).orElse(0);
      var tail = cut(SafeText.quoted(row.detail()).strip(), room) + " " + until.orElse("");
      lines.add(cut(SafeText.line(head + tail.strip()).stripTrailing(), width));
    }
    return lines;
  }

  private static String padded(String text, int width) {
    return text + " ".repeat(width - DisplayWidth.of(text) + 2);
  }

  private String cut(String text, int width) {
    if (DisplayWidth.of(text) <= width) {
      return text;
    }
    var mark = Terminals.isUnicode(terminal.environment()) ? "…" : "...";
    var kept = new StringBuilder();
    int left = width - mark.length();
    for (int point : text.codePoints().toArray()) {
      left -= DisplayWidth.ofCodePoint(point);
      if (left < 0) {
        break;
      }
      kept.appendCodePoint(point);
    }
    return kept.isEmpty() ? "" : kept + mark;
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
