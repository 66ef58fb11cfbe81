package skep.tui.logs;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.health.JsonLogLine;
import skep.health.SafeText;
import skep.text.JsonText;
import skep.text.Value;
import skep.tui.cells.Line;
import skep.tui.cells.Style;

/// Turns what a program wrote into what a terminal would have shown. Colours are kept, all other
/// escape codes are removed, and a line that was redrawn shows its last state.
public final class LogText {
  private static final int SHOWN_CHARS = 8_000;
  private static final int KEPT_CHARS = 64_000;
  private static final String TAB = "    ";

  /// A control sequence, a string such as a title or a link, or any other escape code.
  private static final Pattern ESCAPE =
      Pattern.compile(
          "\\e\\[([0-?]*+)[ -/]*+([@-~]?)|\\e[\\]PX^_][^\\a\\e]*+\\a?|\\e[ -/]*+[0-~]?");

  /// The eight colours in the order of their codes. Black and white would vanish on some themes.
  private static final List<Style> COLOURS =
      List.of(
          Style.DIM,
          Style.RED,
          Style.GREEN,
          Style.YELLOW,
          Style.BLUE,
          Style.MAGENTA,
          Style.CYAN,
          Style.PLAIN);

  private final List<Line.Span> spans = new ArrayList<>();
  private final StringBuilder run = new StringBuilder();
  private Style colour = Style.PLAIN;
  private Style background = Style.PLAIN;
  private Style weight = Style.PLAIN;

  /// Whether the next character begins the line again.
  private boolean isRedrawn;

  private LogText() {}

  /// The line in its row: without colours, and JSON as level, message and fields.
  public static String shown(String raw) {
    var plain = plain(raw);
    return cut(JsonLogLine.of(plain).map(JsonLogLine::withoutTime).orElse(plain), SHOWN_CHARS);
  }

  /// Without colours.
  public static String plain(String raw) {
    for (int i = 0; i < raw.length(); i++) {
      if (SafeText.isControl(raw.charAt(i))) {
        return new LogText().read(raw).text();
      }
    }
    return raw;
  }

  static String kept(String raw) {
    return cut(raw, KEPT_CHARS);
  }

  /// The entry's text in the program's colours; empty if it has none.
  public static Optional<Line> coloured(LogEntry entry) {
    if (entry.raw().indexOf('\033') < 0) {
      return Optional.empty();
    }
    var line = new LogText().read(entry.raw());
    boolean hasColours = line.spans().stream().anyMatch(span -> span.style() != Style.PLAIN);
    return hasColours && line.text().equals(entry.text()) ? Optional.of(line) : Optional.empty();
  }

  /// The whole line. The fields of a JSON object stand one below the other, and so do the lines of
  /// a value such as a stack trace.
  public static List<String> whole(LogEntry entry) {
    var plain = plain(entry.raw());
    var lines = new ArrayList<String>();
    try {
      JsonText.read(plain).fields().forEach((name, value) -> field(lines, name, value));
    } catch (IllegalArgumentException _) {
      // It is not JSON.
    }
    return lines.isEmpty() ? List.of(plain) : lines;
  }

  private static void field(List<String> lines, String name, Value value) {
    if (!value.fields().isEmpty()) {
      value.fields().forEach((inner, its) -> field(lines, name + "." + inner, its));
      return;
    }
    var text = value instanceof Value.Text(var string) ? string : JsonText.write(value);
    var parts = text.lines().map(LogText::plain).toList();
    lines.add(plain(name) + ": " + (parts.isEmpty() ? "" : parts.getFirst()));
    parts.stream().skip(1).forEach(part -> lines.add(TAB + part));
  }

  private static String cut(String text, int chars) {
    if (text.length() <= chars) {
      return text;
    }
    int end = Character.isLowSurrogate(text.charAt(chars)) ? chars - 1 : chars;
    return text.substring(0, end) + " ... (`skep logs` shows the rest)";
  }

  private Line read(String raw) {
    var escape = ESCAPE.matcher(raw);
    for (int at = 0; at < raw.length(); at++) {
      char c = raw.charAt(at);
      if (c == '\033' && escape.region(at, raw.length()).lookingAt()) {
        if (escape.group(1) != null) {
          control(escape.group(1), escape.group(2));
        }
        at = escape.end() - 1;
      } else if (c == '\r') {
        isRedrawn = true;
      } else if (c == '\b' && !run.isEmpty()) {
        run.setLength(run.offsetByCodePoints(run.length(), -1));
      } else if (c == '\t' || !SafeText.isControl(c)) {
        if (isRedrawn) {
          spans.clear();
          run.setLength(0);
          isRedrawn = false;
        }
        run.append(c == '\t' ? TAB : String.valueOf(c));
      }
    }
    endRun();
    return new Line(spans);
  }

  private void control(String parameters, String command) {
    if (command.equals("m") && parameters.matches("[\\d;:]{0,64}")) {
      endRun();
      // In the form with colons, an RGB colour has an empty field for its colour space.
      var codes = new ArrayDeque<Integer>();
      for (var code :
          parameters.replace(":2::", ";2;").replaceAll("\\b4:\\d\\b", "4").split("[;:]", -1)) {
        codes.add(code.length() > 3 ? -1 : Integer.parseInt("0" + code));
      }
      while (!codes.isEmpty()) {
        select(codes.remove(), codes);
      }
    }
    isRedrawn |= List.of("G", "0G", "1G", "1K", "2K").contains(parameters + command);
  }

  private void select(int code, ArrayDeque<Integer> rest) {
    switch (code) {
      case 0 -> colour = background = weight = Style.PLAIN;
      case 1 -> weight = Style.STRONG;
      case 2 -> weight = Style.DIM;
      case 22 -> weight = Style.PLAIN;
      case 38 -> colour = extended(rest);
      case 39 -> colour = Style.PLAIN;
      case 48 -> background = extended(rest);
      case 49 -> background = Style.PLAIN;
      default -> {
        if (code % 10 < COLOURS.size() && (code / 10 == 3 || code / 10 == 9)) {
          colour = COLOURS.get(code % 10);
        } else if (code % 10 < COLOURS.size() && (code / 10 == 4 || code / 10 == 10)) {
          background = COLOURS.get(code % 10);
        }
      }
    }
  }

  /// The nearest of the eight colours to one of 256, or to an RGB colour.
  private static Style extended(ArrayDeque<Integer> codes) {
    if (codes.size() < 2 || codes.remove() != 5) {
      return codes.size() < 3 ? Style.PLAIN : hue(codes.remove(), codes.remove(), codes.remove());
    }
    int index = Math.max(0, codes.remove());
    int cube = index - 16;
    if (cube < 0) {
      return COLOURS.get(index % 8);
    }
    return cube < 216 ? hue(cube / 36, cube / 6 % 6, cube % 6) : Style.DIM;
  }

  private static Style hue(int red, int green, int blue) {
    int middle = (Math.max(red, Math.max(green, blue)) + Math.min(red, Math.min(green, blue))) / 2;
    return COLOURS.get((red > middle ? 1 : 0) + (green > middle ? 2 : 0) + (blue > middle ? 4 : 0));
  }

  /// A background stands for the text's colour, because only that is known to be readable.
  private void endRun() {
    boolean isOnColour = background != Style.PLAIN && background != Style.DIM;
    var style = isOnColour ? background : colour == Style.PLAIN ? weight : colour;
    if (!run.isEmpty()) {
      spans.add(new Line.Span(run.toString(), style));
      run.setLength(0);
    }
  }
}
