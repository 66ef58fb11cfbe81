package skep.health;

/// Number of terminal columns of a text: 2 for East Asian wide characters and emoji, 0 for
/// combining marks and control characters (after wcwidth).
public final class DisplayWidth {
  /// Ascending.
  private static final int[][] WIDE = {
    {0x1100, 0x115F},
    {0x2E80, 0x303E},
    {0x3041, 0x33FF},
    {0x3400, 0x4DBF},
    {0x4E00, 0x9FFF},
    {0xA000, 0xA4CF},
    {0xAC00, 0xD7A3},
    {0xF900, 0xFAFF},
    {0xFE30, 0xFE6F},
    {0xFF00, 0xFF60},
    {0xFFE0, 0xFFE6},
    {0x1F300, 0x1F64F},
    {0x1F680, 0x1F6FF},
    {0x1F900, 0x1F9FF},
    {0x20000, 0x3FFFD}
  };

  private DisplayWidth() {}

  public static int of(String text) {
    int width = 0;
    for (int i = 0; i < text.length(); ) {
      int point = text.codePointAt(i);
      width += ofCodePoint(point);
      i += Character.charCount(point);
    }
    return width;
  }

  /// The text if it fits into `width` columns, or else its start and `mark`. Empty if there is no
  /// room for its first character.
  public static String cut(String text, int width, String mark) {
    if (of(text) <= width) {
      return text;
    }
    var kept = new StringBuilder();
    int left = width - of(mark);
    for (int point : text.codePoints().toArray()) {
      left -= ofCodePoint(point);
      if (left < 0) {
        break;
      }
      kept.appendCodePoint(point);
    }
    return kept.isEmpty() ? "" : kept + mark;
  }

  /// 0, 1 or 2.
  public static int ofCodePoint(int point) {
    if (point >= ' ' && point <= '~') {
      return 1;
    }
    if (SafeText.isControl(point)) {
      return 0;
    }
    if (point < 0x300) {
      return 1;
    }
    int type = Character.getType(point);
    if (type == Character.NON_SPACING_MARK
        || type == Character.ENCLOSING_MARK
        || type == Character.FORMAT) {
      return 0;
    }
    int next = 0;
    while (next < WIDE.length && point > WIDE[next][1]) {
      next++;
    }
    return next < WIDE.length && point >= WIDE[next][0] ? 2 : 1;
  }
}
