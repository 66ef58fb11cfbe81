package skep.tui.keys;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.tui.keys.Keystroke.Gap;

/// Turns the characters that a terminal sends into keys, pastes and mouse events. An escape
/// sequence that it does not know is dropped whole. Not thread-safe.
public final class InputDecoder {
  public static final String PASTE_BEGIN = "\033[200~";

  private static final String PASTE_END = "\033[201~";
  private static final String ESC = "\033";

  /// Esc is a key too, so the decoder waits only briefly for a sequence that begins with it.
  private static final Duration ESC_TIMEOUT = Duration.ofMillis(50);

  private static final Duration SEQUENCE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration PASTE_TIMEOUT = Duration.ofSeconds(2);
  private static final int LONGEST_SEQUENCE = 256;

  /// The beginnings of sequences: CSI, SS3, a function key of the Linux console, an X10 mouse
  /// report, and the strings with which terminals respond to queries.
  private static final Pattern UNFINISHED =
      Pattern.compile(
          "\033{1,2}(\\[[0-?]*[ -#%-/]*|O[0-9;]*|\\[\\[|\\[M.{0,2})?|\033[\\]P_^X][^\007\033]*\033?",
          Pattern.DOTALL);

  private static final Pattern MOUSE = Pattern.compile("\033\\[<(\\d{1,3});(\\d{1,4});(\\d{1,4})M");

  /// A second Esc, the key's number, its modifiers and the final character.
  private static final Pattern KEY =
      Pattern.compile("(\033)?\033[\\[O](\\d{0,2})(?:;(\\d{1,2}))?([A-Za-d~^])");

  /// Keys by the final character or the number of their sequence, as xterm, rxvt, tmux and the
  /// Linux console send them.
  private static final Map<String, String> NAMES =
      names(
          """
          A=Up B=Down C=Right D=Left H=Home F=End M=Enter Z=Shift-Tab P=F1 Q=F2 R=F3 S=F4 \
          a=Ctrl-Up b=Ctrl-Down c=Ctrl-Right d=Ctrl-Left \
          1=Home 2=Insert 3=Delete 4=End 5=PageUp 6=PageDown 7=Home 8=End \
          11=F1 12=F2 13=F3 14=F4 15=F5 17=F6 18=F7 19=F8 20=F9 21=F10 23=F11 24=F12\
          """);

  private static final int ALT = 2 | 8;
  private static final int CTRL = 4;
  private static final int MOUSE_MODIFIERS = 4 | 8 | 16;
  private static final int WHEEL_UP = 64;
  private static final int WHEEL_DOWN = 65;

  private final Consumer<Keystroke> sink;
  private final StringBuilder pending = new StringBuilder();
  private Optional<StringBuilder> paste = Optional.empty();
  private Optional<Keystroke> last = Optional.empty();
  private Gap before = Gap.LONG;
  private long lastNanos;
  private boolean hadMore;
  private char previous;

  public InputDecoder(Consumer<Keystroke> sink) {
    this.sink = sink;
  }

  private static Map<String, String> names(String pairs) {
    var names = new TreeMap<String, String>();
    Stream.of(pairs.split(" ")).forEach(it -> names.put(it.split("=")[0], it.split("=")[1]));
    return names;
  }

  /// Whether the text is the beginning of an escape sequence.
  public static boolean isUnfinished(CharSequence text) {
    return text.length() < LONGEST_SEQUENCE && UNFINISHED.matcher(text).matches();
  }

  /// @param nanos when the character was read
  /// @param hasMore whether the next character is waiting already
  public void accept(char typed, long nanos, boolean hasMore) {
    if (!hadMore) {
      idle(nanos);
    }
    boolean isLineFeedOfEnter = hadMore && previous == '\r' && typed == '\n';
    if (paste.isEmpty() && breaksSequence(typed)) {
      finish();
    }
    if (pending.isEmpty() && paste.isEmpty()) {
      boolean isClose = last.isPresent() && nanos - lastNanos < Keystroke.BURST.toNanos();
      before = hadMore ? Gap.NONE : isClose ? Gap.SHORT : Gap.LONG;
      last.filter(it -> it.after() == Gap.LONG).ifPresent(it -> it.followedAfter(before));
    }
    lastNanos = nanos;
    hadMore = hasMore;
    previous = typed;
    if (paste.isPresent()) {
      pasted(paste.get(), typed);
    } else if (!isLineFeedOfEnter) {
      pending.append(typed);
      if (!isUnfinished(pending) && !Character.isHighSurrogate(typed)) {
        finish();
      }
    }
  }

  /// Gives up on a sequence or a paste whose rest is overdue.
  public void idle(long nanos) {
    var timeout = paste.isPresent() ? PASTE_TIMEOUT : isOnlyEsc() ? ESC_TIMEOUT : SEQUENCE_TIMEOUT;
    if (nanos - lastNanos >= timeout.toNanos()) {
      paste.ifPresent(this::endPaste);
      finish();
    }
  }

  private boolean isOnlyEsc() {
    return pending.chars().allMatch(c -> c == '\033');
  }

  /// Terminals send Alt and a letter in one block, so a later letter follows the key Esc. A control
  /// character such as Ctrl-C is a key also in the middle of a sequence.
  private boolean breaksSequence(char typed) {
    if (isOnlyEsc()) {
      boolean continues = typed == '[' || typed == 'O';
      return !continues && (!hadMore || pending.length() > 1);
    }
    boolean isString = pending.length() > 1 && "]P_^X".indexOf(pending.charAt(1)) >= 0;
    return typed < ' ' && !(isString && (typed == '\007' || typed == '\033'));
  }

  private void pasted(StringBuilder text, char typed) {
    pending.append(typed);
    while (!PASTE_END.startsWith(pending.toString())) {
      if (text.length() <= Input.Pasted.LIMIT) {
        text.append(pending.charAt(0));
      }
      pending.deleteCharAt(0);
    }
    if (pending.length() == PASTE_END.length()) {
      endPaste(text);
    }
  }

  private void endPaste(StringBuilder text) {
    paste = Optional.empty();
    pending.setLength(0);
    emit(new Input.Pasted(text.toString()));
  }

  private void finish() {
    boolean isEsc = isOnlyEsc();
    var text = pending.toString();
    pending.setLength(0);
    if (isEsc) {
      text.chars().forEach(_ -> emit(new Input.Pressed(Key.ESC)));
    } else if (text.endsWith(PASTE_BEGIN)) {
      paste = Optional.of(new StringBuilder());
    } else {
      mouse(text).or(() -> key(text).map(Input.Pressed::new)).ifPresent(this::emit);
    }
  }

  private void emit(Input input) {
    var keystroke = new Keystroke(input, lastNanos, before, hadMore ? Gap.NONE : Gap.LONG);
    last = Optional.of(keystroke);
    sink.accept(keystroke);
  }

  private static Optional<Input> mouse(String sequence) {
    var report = MOUSE.matcher(sequence);
    if (report.matches()) {
      return mouse(
          Integer.parseInt(report.group(1)),
          Integer.parseInt(report.group(2)),
          Integer.parseInt(report.group(3)));
    }
    // A terminal without SGR reports sends each number as a character, counted from the space.
    return sequence.length() == 6 && sequence.startsWith("\033[M")
        ? mouse(sequence.charAt(3) - ' ', sequence.charAt(4) - ' ', sequence.charAt(5) - ' ')
        : Optional.empty();
  }

  private static Optional<Input> mouse(int button, int column, int row) {
    return switch (button & ~MOUSE_MODIFIERS) {
      case 0 -> Optional.of(new Input.Clicked(column - 1, row - 1));
      case WHEEL_UP -> Optional.of(new Input.Scrolled(false));
      case WHEEL_DOWN -> Optional.of(new Input.Scrolled(true));
      default -> Optional.empty();
    };
  }

  /// The key that sends this character or escape sequence; empty if no known key does.
  public static Optional<Key> key(String text) {
    if (!text.startsWith(ESC)) {
      return character(text.codePointAt(0));
    }
    if (text.codePointCount(0, text.length()) == 2) {
      return text.equals("\033[")
          ? Optional.empty()
          : character(text.codePointAt(1)).map(key -> new Key("Alt-" + key.name()));
    }
    if (text.matches("\033\\[\\[[A-E]")) {
      return Optional.of(new Key("F" + (text.charAt(3) - '@')));
    }
    var parts = KEY.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    var end = parts.group(4);
    boolean isNumbered = end.equals("~") || end.equals("^");
    if (!isNumbered && !parts.group(2).isEmpty() && !parts.group(2).equals("1")) {
      return Optional.empty();
    }
    int modifiers = parts.group(3) == null ? 0 : Integer.parseInt(parts.group(3)) - 1;
    boolean isCtrl = (modifiers & CTRL) != 0 || end.equals("^");
    boolean isAlt = (modifiers & ALT) != 0 || parts.group(1) != null;
    return Optional.ofNullable(NAMES.get(isNumbered ? parts.group(2) : end))
        .map(name -> new Key((isCtrl ? "Ctrl-" : isAlt ? "Alt-" : "") + name));
  }

  private static Optional<Key> character(int point) {
    return switch (point) {
      case '\r', '\n' -> Optional.of(Key.ENTER);
      case '\t' -> Optional.of(Key.TAB);
      case '\b', 0x7f -> Optional.of(Key.BACKSPACE);
      case 0 -> Optional.of(new Key("Ctrl-Space"));
      default -> {
        if (point < ' ') {
          yield Optional.of(new Key("Ctrl-" + (char) (point + '@')));
        }
        boolean isBroken = Character.getType(point) == Character.SURROGATE;
        yield Character.isISOControl(point) || isBroken
            ? Optional.empty()
            : Optional.of(Key.of(point));
      }
    };
  }
}
