package skep.shell.terminal;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jline.keymap.KeyMap;
import org.jline.reader.Binding;
import org.jline.reader.LineReader.Option;
import org.jline.reader.Reference;
import org.jline.reader.impl.LineReaderImpl;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.utils.AttributedString;
import org.jline.utils.Status;
import skep.tui.keys.InputDecoder;
import skep.tui.keys.Key;

/// The line editor, whose prompt and status row may change while the user types. Any thread.
public final class Editor extends LineReaderImpl {
  private static final int ROWS_FOR_STATUS = 15;

  /// One row down, which scrolls the screen only in the last row, and up again.
  private static final String DOWN_AND_UP = "\033D\033[A";

  private static final String SEQUENCE = "skep-sequence";
  private static final List<String> SEQUENCE_STARTS =
      List.of("\033[", "\033O", "\033\033[", "\033\033O");
  private static final long SEQUENCE_TIMEOUT_MS = 500;
  private static final long VI_ESC_TIMEOUT_MS = 50;

  private final Map<Key, String> widgetsOfKeys = new TreeMap<>();

  public Editor(Terminal terminal) {
    super(terminal, "skep", null);
    option(Option.DISABLE_EVENT_EXPANSION, true);
    getWidgets().put(SEQUENCE, this::readSequence);
    for (var map : modes()) {
      SEQUENCE_STARTS.forEach(start -> takeOver(map, start));
    }
    bind("Up", UP_LINE_OR_SEARCH);
    bind("Down", DOWN_LINE_OR_SEARCH);
    bind("Left", BACKWARD_CHAR);
    bind("Right", FORWARD_CHAR);
    bind("Home", BEGINNING_OF_LINE);
    bind("End", END_OF_LINE);
    bind("Delete", DELETE_CHAR);
    bind("Insert", OVERWRITE_MODE);
    bind("Enter", ACCEPT_LINE);
    bind("Ctrl-Left", BACKWARD_WORD);
    bind("Alt-Left", BACKWARD_WORD);
    bind("Ctrl-Right", FORWARD_WORD);
    bind("Alt-Right", FORWARD_WORD);
    bind("Ctrl-Delete", KILL_WORD);
  }

  /// The keymaps of Emacs mode, and of vi's insert and command modes.
  public List<KeyMap<Binding>> modes() {
    return Stream.of(EMACS, VIINS, VICMD).map(name -> requireNonNull(keyMaps.get(name))).toList();
  }

  public void useVi(boolean isVi) {
    modes().stream().skip(1).forEach(map -> map.setAmbiguousTimeout(VI_ESC_TIMEOUT_MS));
    keyMaps.put(MAIN, modes().get(isVi ? 1 : 0));
  }

  /// Binds a key that sends an escape sequence, in all of its forms.
  public void bind(String key, String widget) {
    widgetsOfKeys.put(new Key(key), widget);
  }

  /// Leads all sequences with this start to [#readSequence], also those that JLine knows in part.
  private static void takeOver(KeyMap<Binding> map, String start) {
    map.bind(new Reference(SEQUENCE), start);
    for (var keys : map.getBoundKeys().keySet()) {
      for (int end = start.length(); keys.startsWith(start) && end <= keys.length(); end++) {
        map.bind(new Reference(SEQUENCE), keys.substring(0, end));
      }
    }
  }

  /// Reads the rest of an escape sequence, and drops the sequence if it is not bound. JLine alone
  /// knows only the forms in the terminal's description, and types the others into the line.
  private boolean readSequence() {
    var sequence = new StringBuilder(getLastBinding());
    while (InputDecoder.isUnfinished(sequence) && peekCharacter(SEQUENCE_TIMEOUT_MS) >= ' ') {
      sequence.appendCodePoint(readCharacter());
    }
    if (InputDecoder.PASTE_BEGIN.contentEquals(sequence)) {
      return beginPaste();
    }
    // `callWidget` would swallow the exception with which a widget ends the line.
    return InputDecoder.key(sequence.toString())
        .map(widgetsOfKeys::get)
        .map(name -> getWidget(new Reference(name)).apply())
        .orElse(true);
  }

  /// Shows another prompt and status row, at once when a line is being edited. Not on a dumb
  /// terminal: it can only write on, so a prompt drawn again would run into what is there.
  public void show(String prompt, AttributedString status) {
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
  public void show(AttributedString status) {
    row().ifPresent(row -> draw(row, rows(status)));
  }

  /// Writes a control sequence that moves nothing on the screen, also while a command has it.
  public void send(String sequence) {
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

  /// Takes the status row off the screen for good.
  public void close() {
    Status.getExistingStatus(terminal)
        .ifPresent(row -> {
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

  public static boolean isDumb(Terminal terminal) {
    return terminal.getType().startsWith(Terminal.TYPE_DUMB);
  }
}
