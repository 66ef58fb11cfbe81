package skep.health;

import java.util.HexFormat;

/// Filter that makes text safe to show on a terminal. Host names, labels and errors come from hosts
/// and users: an escape sequence in them could recolour, move or retitle the terminal, and a
/// direction override could make one name look like another.
///
/// Control characters become JSON escapes (`\u001b`), so JSON and quoted YAML keep their meaning.
public final class SafeText {
  private static final char ESCAPE = '\u001b';

  private SafeText() {}

  /// For text of any number of lines: keeps newlines and tabs.
  public static String of(String text) {
    return replaced(text, true, false);
  }

  /// For one line or one table cell: a newline or tab becomes a space.
  public static String line(String text) {
    return replaced(text, false, false);
  }

  /// For lines of a program's output: keeps colours too (`ESC [ ... m`).
  public static String coloured(String text) {
    return replaced(text, true, true);
  }

  /// For a line of a program's output that is quoted elsewhere: removes colours.
  public static String quoted(String text) {
    var plain = new StringBuilder();
    for (int at = 0; at < text.length(); ) {
      int end = text.charAt(at) == ESCAPE ? colourEnd(text, at) : at;
      if (end == at) {
        plain.append(text.charAt(at));
        end++;
      }
      at = end;
    }
    return line(plain.toString());
  }

  /// Whether a terminal might interpret the character instead of showing it: C0, DEL, C1, line
  /// separators, and direction controls.
  public static boolean isControl(int point) {
    return point < ' '
        || (point >= 0x7F && point < 0xA0)
        || (point >= 0x2028 && point <= 0x202E)
        || (point >= 0x2066 && point <= 0x2069);
  }

  private static String replaced(String text, boolean keepsLines, boolean keepsColours) {
    int at = 0;
    while (at < text.length() && isKept(text.charAt(at), keepsLines)) {
      at++;
    }
    if (at == text.length()) {
      return text;
    }
    var safe = new StringBuilder(text.length() + 16).append(text, 0, at);
    while (at < text.length()) {
      char c = text.charAt(at);
      int colour = keepsColours && c == ESCAPE ? colourEnd(text, at) : at;
      if (colour > at) {
        safe.append(text, at, colour);
        at = colour;
        continue;
      }
      if (isKept(c, keepsLines)) {
        safe.append(c);
      } else if (c == '\n' || c == '\t') {
        safe.append(' ');
      } else {
        safe.append("\\u").append(HexFormat.of().toHexDigits(c));
      }
      at++;
    }
    return safe.toString();
  }

  private static boolean isKept(char c, boolean keepsLines) {
    return !isControl(c) || (keepsLines && (c == '\n' || c == '\t'));
  }

  /// End of the colour sequence at `start`; `start` if there is none.
  private static int colourEnd(String text, int start) {
    int at = start + 1;
    if (at >= text.length() || text.charAt(at) != '[') {
      return start;
    }
    do {
      at++;
    } while (at < text.length() && "0123456789;:".indexOf(text.charAt(at)) >= 0);
    return at < text.length() && text.charAt(at) == 'm' ? at + 1 : start;
  }
}
