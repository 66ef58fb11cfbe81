package skep.tui.terminal;

import com.googlecode.lanterna.terminal.Terminal;
import java.io.IOException;
import java.util.Optional;
import skep.tui.cells.Frame;
import skep.tui.cells.Style;
import skep.tui.terminal.Palette.Theme;

/// Writer of frames to a terminal: only cells that differ from the frame before are written.
final class Painter {
  private static final int FIRST_WIDE = 0x1100;

  private final Palette palette;
  private Optional<Frame> shown = Optional.empty();

  Painter(Theme theme) {
    this.palette = new Palette(theme);
  }

  /// Forgets what is there, so that the next frame is written as a whole.
  void forget() {
    shown = Optional.empty();
  }

  void paint(Terminal terminal, Frame frame) throws IOException {
    var before = shown.filter(known -> known.size().equals(frame.size()));
    if (before.isEmpty()) {
      terminal.resetColorAndSGR();
      terminal.clearScreen();
    }
    var run = new Run(terminal, frame);
    for (int y = 0; y < frame.size().height(); y++) {
      if (before.isPresent() && frame.hasRowOf(before.get(), y)) {
        continue;
      }
      for (int x = 0; x < frame.size().width(); x++) {
        boolean isThere =
            before.isPresent() ? isSame(before.get(), frame, x, y) : isBlank(frame, x, y);
        if (isThere || frame.point(x, y) == Frame.RIGHT_HALF) {
          run.end();
        } else {
          run.add(x, y);
        }
      }
      run.end();
    }
    shown = Optional.of(frame);
  }

  private static boolean isBlank(Frame frame, int x, int y) {
    return frame.point(x, y) == ' '
        && frame.style(x, y) == Style.PLAIN
        && !frame.isChosen(x, y)
        && !frame.isFaded(x, y);
  }

  private static boolean isSame(Frame before, Frame now, int x, int y) {
    return before.text(x, y).equals(now.text(x, y)) && isSameAppearance(before, x, y, now, x, y);
  }

  private static boolean isSameAppearance(
      Frame one, int x, int y, Frame other, int otherX, int otherY) {
    return one.style(x, y) == other.style(otherX, otherY)
        && one.isChosen(x, y) == other.isChosen(otherX, otherY)
        && one.isFaded(x, y) == other.isFaded(otherX, otherY);
  }

  /// Neighbouring cells with the same appearance, which are written together.
  private final class Run {
    private final Terminal terminal;
    private final Frame frame;
    private final StringBuilder text = new StringBuilder();

    /// The first cell. The terminal keeps its appearance until the next run.
    private int x = -1;

    private int y = -1;

    Run(Terminal terminal, Frame frame) {
      this.terminal = terminal;
      this.frame = frame;
    }

    void add(int column, int row) throws IOException {
      boolean isSameAppearance = y >= 0 && isSameAppearance(frame, x, y, frame, column, row);
      if (!isSameAppearance) {
        end();
        appearance(column, row);
      }
      if (text.isEmpty()) {
        terminal.setCursorPosition(column, row);
        x = column;
        y = row;
      }
      var cell = frame.text(column, row);
      text.append(cell);
      if (cell.length() > 1 || cell.charAt(0) >= FIRST_WIDE) {
        end(); // terminals do not agree how wide it is
      }
    }

    void end() throws IOException {
      if (!text.isEmpty()) {
        terminal.putString(text.toString());
        text.setLength(0);
      }
    }

    private void appearance(int column, int row) throws IOException {
      var appearance =
          palette.appearance(
              frame.style(column, row), frame.isChosen(column, row), frame.isFaded(column, row));
      terminal.resetColorAndSGR();
      for (var mark : appearance.marks()) {
        terminal.enableSGR(mark);
      }
      terminal.setForegroundColor(appearance.front());
      terminal.setBackgroundColor(appearance.back());
    }
  }
}
