package skep.shell.prompt;

import java.util.List;
import java.util.Optional;
import org.jline.reader.impl.LineReaderImpl;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.utils.AttributedString;
import org.jline.utils.Status;

/// The line editor, whose prompt and status row may change while the user types. Any thread.
final class Editor extends LineReaderImpl {
  private static final int ROWS_FOR_STATUS = 15;

  /// One row down, which scrolls the screen only in the last row, and up again.
  private static final String DOWN_AND_UP = "\033D\033[A";

  Editor(Terminal terminal) {
    super(terminal, "skep", null);
  }

  /// Shows another prompt and status row, at once when a line is being edited. Not on a dumb
  /// terminal: it can only write on, so a prompt drawn again would run into what is there.
  void show(String prompt, AttributedString status) {
    lock.lock();
    try {
      if (!reading || isDumb(terminal)) {
        return;
      }
      setPrompt(prompt);
      row().ifPresent(row -> draw(row, rows(status)));
      redisplay();
      terminal.flush();
    } finally {
      lock.unlock();
    }
  }

  /// Shows the status row before a line is read.
  void show(AttributedString status) {
    row().ifPresent(row -> draw(row, rows(status)));
  }

  /// Writes a control sequence that moves nothing on the screen, also while a command has it.
  void send(String sequence) {
    lock.lock();
    try {
      if (!isDumb(terminal)) {
        terminal.writer().write(sequence);
        terminal.flush();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Draws the status row. JLine makes room for it by scrolling the screen, even where the last
  /// rows are empty; so the room is made here first, and only if the cursor is in the last row.
  private void draw(Status row, List<AttributedString> lines) {
    var size = terminal.getSize();
    if (row.size() == 0 && !lines.isEmpty()) {
      terminal.writer().write(DOWN_AND_UP);
      // a row that is resized sets the part of the screen that scrolls, and scrolls nothing
      row.suspend();
      row.update(lines);
      row.resize(new Size(size.getColumns() - 1, size.getRows()));
      row.resize(size);
      row.restore();
    } else {
      row.update(lines);
    }
  }

  /// Takes the status row away while something else has the screen: it would not be kept true, and
  /// commands that redraw themselves erase it.
  void hide() {
    Status.getExistingStatus(terminal).ifPresent(Status::hide);
  }

  /// Takes the status row off the screen for good.
  void close() {
    Status.getExistingStatus(terminal)
        .ifPresent(
            row -> {
              row.hide();
              row.close();
            });
  }

  private List<AttributedString> rows(AttributedString status) {
    return terminal.getHeight() < ROWS_FOR_STATUS ? List.of() : List.of(status);
  }

  private Optional<Status> row() {
    return isDumb(terminal) ? Optional.empty() : Optional.ofNullable(Status.getStatus(terminal));
  }

  static boolean isDumb(Terminal terminal) {
    return terminal.getType().startsWith(Terminal.TYPE_DUMB);
  }
}
