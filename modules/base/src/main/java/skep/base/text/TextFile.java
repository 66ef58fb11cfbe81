package skep.base.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.OptionalInt;
import java.util.regex.Pattern;

/// What editors and other systems do to text files that people write.
public final class TextFile {
  public static final String NOT_UTF_8 = "the file is in UTF-16; save it as UTF-8";
  public static final String NO_BREAK_SPACE =
      "a no-break space (U+00A0), probably pasted from a web page";

  /// In the indentation, after a list's dash or after a key.
  private static final Pattern YAML_NO_BREAK_SPACE = Pattern.compile("[ -]*+(?:[\\w.-]++:)?\u00a0");

  private TextFile() {}

  /// Whether the bytes start with the byte order mark of UTF-16, or with an ASCII character in it.
  public static boolean isUtf16(byte[] bytes) {
    if (bytes.length < 2) {
      return false;
    }
    int first = (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
    return first == 0xfffe || first == 0xfeff || (bytes[0] == 0) != (bytes[1] == 0);
  }

  /// UTF-8 without a byte order mark, and with line feeds where the file has only carriage returns.
  public static String decode(byte[] bytes) {
    var text = new String(bytes, UTF_8);
    text = text.startsWith("\ufeff") ? text.substring(1) : text;
    return text.indexOf('\n') < 0 ? text.replace('\r', '\n') : text;
  }

  /// The first line, counted from 1, that has a no-break space where YAML needs a space.
  public static OptionalInt yamlNoBreakSpace(String text) {
    if (text.indexOf('\u00a0') < 0) {
      return OptionalInt.empty();
    }
    var lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      if (YAML_NO_BREAK_SPACE.matcher(lines.get(i)).lookingAt()) {
        return OptionalInt.of(i + 1);
      }
    }
    return OptionalInt.empty();
  }
}
