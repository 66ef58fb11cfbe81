package skep.shell.terminal;

import java.util.List;
import skep.health.DisplayWidth;
import skep.health.SafeText;

/// The last lines of a terminal, which are drawn over.
public final class RedrawnLines {
  private static final String SAVE_CURSOR = "\0337";
  private static final String RESTORE_CURSOR = "\0338";

  private final Console console;
  private final int columns;
  private List<String> drawn = List.of();

  /// @param columns of the terminal; 0: not known
  public RedrawnLines(Console console, int columns) {
    this.console = console;
    this.columns = columns;
  }

  /// Leaves what is drawn on the screen; the next lines go below.
  public void keep() {
    drawn = List.of();
  }

  /// Removes what is drawn. The echo of Ctrl-C may have moved the cursor to the right.
  void erase() {
    if (!drawn.isEmpty()) {
      Console.raw(console.out(), "\r\033[" + rows(drawn) + "A\033[J");
      drawn = List.of();
    }
  }

  /// Replaces the lines that were drawn last.
  public void redraw(List<String> lines) {
    if (lines.equals(drawn)) {
      return;
    }
    var out = console.out();
    if (!drawn.isEmpty()) {
      Console.raw(out, "\033[" + rows(drawn) + "A");
    }
    for (var line : lines) {
      var erase = rows(List.of(line)) > 1 ? "\033[J" : "\033[2K";
      Console.raw(out, erase + SafeText.line(line) + "\n");
    }
    Console.raw(out, "\033[J");
    drawn = lines;
  }

  /// Like [#redraw] for lines that fit the terminal, are safe already and may have colours. While
  /// their number stays, the cursor's own line is left alone: `ssh` may ask for a password there. A
  /// frame is one write, so that the process cannot end with the cursor inside the lines.
  void paint(List<String> lines) {
    if (lines.equals(drawn)) {
      return;
    }
    var frame = new StringBuilder(drawn.isEmpty() ? "" : "\r\033[" + drawn.size() + "A");
    lines.forEach(line -> frame.append("\033[2K").append(line).append('\n'));
    Console.raw(
        console.out(),
        lines.size() == drawn.size() ? SAVE_CURSOR + frame + RESTORE_CURSOR : frame + "\033[J");
    drawn = lines;
  }

  /// A long line, such as the reason why a task waits, wraps over several rows.
  private int rows(List<String> lines) {
    return columns <= 0
        ? lines.size()
        : lines.stream()
            .mapToInt(
                line -> Math.max(1, Math.ceilDiv(DisplayWidth.of(SafeText.line(line)), columns)))
            .sum();
  }
}
