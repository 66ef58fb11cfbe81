package skep.tui.cells;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.health.DisplayWidth;
import skep.tui.cells.Area.Size;

/// The cells of one screen, while it is drawn and then as it is to be shown. What is drawn outside
/// is dropped. Not thread-safe; it must not be changed once it is shown.
///
/// A cell holds one code point and its combining marks; the right half of a wide character holds
/// [#RIGHT_HALF]. Box lines are kept as directions, so that lines that meet become the right corner
/// or crossing.
public final class Frame {
  public static final int RIGHT_HALF = 0;

  static final int UP = 1;
  static final int DOWN = 2;
  static final int LEFT = 4;
  static final int RIGHT = 8;

  private static final int MOST_MARKS = 8;
  private static final String JOINTS = " ╵╷│╴┘┐┤╶└┌├─┴┬┼";
  private static final String PLAIN_JOINTS = " |||-+++-+++-+++";

  private final Size size;
  private final boolean isPlain;
  private final int[] points;
  private final Style[] styles;
  private final byte[] joints;
  private final boolean[] chosen;
  private final boolean[] faded;

  /// The combining marks of the few cells that have any.
  private final TreeMap<Integer, String> marks = new TreeMap<>();

  private final List<Clickable> clickables = new ArrayList<>();

  private record Clickable(Area area, ClickTarget target) {}

  /// An empty screen.
  ///
  /// @param isPlain whether only ASCII may be drawn: other characters become `?` or their nearest
  public Frame(Size size, boolean isPlain) {
    this.size = size;
    this.isPlain = isPlain;
    int cells = size.width() * size.height();
    points = new int[cells];
    styles = new Style[cells];
    joints = new byte[cells];
    chosen = new boolean[cells];
    faded = new boolean[cells];
    Arrays.fill(points, ' ');
    Arrays.fill(styles, Style.PLAIN);
  }

  public Size size() {
    return size;
  }

  /// Whether only ASCII may be drawn.
  public boolean isPlain() {
    return isPlain;
  }

  /// Draws text from `x` on and returns the column after it. Stops before `limit`; a wide character
  /// that would cross it is left out.
  public int put(int x, int y, int limit, String text, Style style) {
    int column = x;
    var composed = isComposed(text) ? text : Normalizer.normalize(text, Normalizer.Form.NFC);
    for (int i = 0; i < composed.length(); ) {
      int point = composed.codePointAt(i);
      i += Character.charCount(point);
      int width = DisplayWidth.ofCodePoint(point);
      if (width == 0) {
        if (column > x) {
          combine(column - 1, y, point);
        }
        continue;
      }
      if (column + width > limit) {
        break;
      }
      set(column, y, point, width, style);
      column += width;
    }
    return column;
  }

  private void combine(int x, int y, int point) {
    int type = Character.getType(point);
    // A variation selector would make its character wider on some terminals.
    boolean isMark =
        (type == Character.NON_SPACING_MARK || type == Character.ENCLOSING_MARK)
            && (point < 0xfe00 || point > 0xfe0f);
    if (isMark && !isPlain && Area.of(size).contains(x, y)) {
      int cell = cell(x > 0 && points[cell(x, y)] == RIGHT_HALF ? x - 1 : x, y);
      marks.merge(
          cell,
          Character.toString(point),
          (old, more) -> old.length() < MOST_MARKS ? old + more : old);
    }
  }

  /// The cell's character with its combining marks.
  public String text(int x, int y) {
    var base = Character.toString(point(x, y));
    return marks.isEmpty() || joints[cell(x, y)] != 0
        ? base
        : base + marks.getOrDefault(cell(x, y), "");
  }

  /// The same up to the screen's edge.
  public int put(int x, int y, String text, Style style) {
    return put(x, y, size.width(), text, style);
  }

  /// Changes the style of a cell that was drawn.
  public void restyle(int x, int y, Style style) {
    styles[cell(x, y)] = style;
  }

  /// Marks the matches in a text that was drawn from column `x`, up to before column `right`.
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  public void highlight(int x, int y, int right, String text, Optional<Pattern> wanted) {
    if (wanted.isEmpty()) {
      return;
    }
    var matcher = wanted.get().matcher(text);
    while (matcher.find() && matcher.end() > matcher.start()) {
      int from = x + DisplayWidth.of(text.substring(0, matcher.start()));
      for (int i = 0; i < DisplayWidth.of(matcher.group()) && from + i < right; i++) {
        restyle(from + i, y, Style.MATCH);
      }
    }
  }

  /// A line from column `from` to column `to`, both included.
  public void horizontal(int from, int to, int y) {
    for (int x = from; x <= to; x++) {
      join(x, y, (x > from ? LEFT : 0) | (x < to ? RIGHT : 0));
    }
  }

  /// A line from row `from` to row `to`, both included.
  public void vertical(int x, int from, int to) {
    for (int y = from; y <= to; y++) {
      join(x, y, (y > from ? UP : 0) | (y < to ? DOWN : 0));
    }
  }

  /// The outline of an area.
  public void box(Area area) {
    int right = area.right() - 1;
    int bottom = area.bottom() - 1;
    horizontal(area.x(), right, area.y());
    horizontal(area.x(), right, bottom);
    vertical(area.x(), area.y(), bottom);
    vertical(right, area.y(), bottom);
  }

  /// Empties an area, lines and all.
  public void clear(Area area) {
    for (int y = Math.max(0, area.y()); y < Math.min(size.height(), area.bottom()); y++) {
      for (int x = Math.max(0, area.x()); x < Math.min(size.width(), area.right()); x++) {
        erase(x, y);
        int cell = cell(x, y);
        styles[cell] = Style.PLAIN;
        joints[cell] = 0;
        chosen[cell] = false;
        faded[cell] = false;
      }
    }
  }

  /// Marks an area as the one that keys act on.
  public void choose(Area area) {
    mark(chosen, area);
  }

  /// Marks an area as something that may be out of date.
  public void fade(Area area) {
    mark(faded, area);
  }

  /// Has a click in the area mean something. What is added later lies on top.
  public void click(Area area, ClickTarget target) {
    clickables.add(new Clickable(area, target));
  }

  /// What a click on the cell means; empty: nothing.
  public Optional<ClickTarget> clicked(int x, int y) {
    return clickables.reversed().stream()
        .filter(each -> each.area().contains(x, y))
        .map(Clickable::target)
        .findFirst();
  }

  /// The cell's code point; [#RIGHT_HALF] when the cell to its left is a wide character.
  public int point(int x, int y) {
    int cell = cell(x, y);
    return joints[cell] != 0
        ? (isPlain ? PLAIN_JOINTS : JOINTS).charAt(joints[cell])
        : points[cell];
  }

  public Style style(int x, int y) {
    int cell = cell(x, y);
    return joints[cell] != 0 ? Style.LINE : styles[cell];
  }

  public boolean isChosen(int x, int y) {
    return chosen[cell(x, y)];
  }

  public boolean isFaded(int x, int y) {
    return faded[cell(x, y)];
  }

  /// Whether a row of another frame of this size has the same cells.
  public boolean hasRowOf(Frame other, int y) {
    int from = cell(0, y);
    int to = cell(0, y + 1);
    return Arrays.equals(points, from, to, other.points, from, to)
        && Arrays.equals(styles, from, to, other.styles, from, to)
        && Arrays.equals(joints, from, to, other.joints, from, to)
        && Arrays.equals(chosen, from, to, other.chosen, from, to)
        && Arrays.equals(faded, from, to, other.faded, from, to)
        && marks.subMap(from, to).equals(other.marks.subMap(from, to));
  }

  private void set(int x, int y, int point, int width, Style style) {
    if (y < 0 || y >= size.height() || x < 0 || x + width > size.width()) {
      return;
    }
    erase(x, y);
    int shown = isPlain && point > '~' ? Ascii.nearest(point) : point;
    int cell = cell(x, y);
    points[cell] = shown;
    styles[cell] = style;
    joints[cell] = 0;
    if (width == 2) {
      erase(x + 1, y);
      points[cell + 1] = shown == point ? RIGHT_HALF : ' ';
      styles[cell + 1] = style;
      joints[cell + 1] = 0;
    }
  }

  /// A wide character that loses one half loses the other.
  private void erase(int x, int y) {
    int cell = cell(x, y);
    if (points[cell] == RIGHT_HALF && x > 0) {
      points[cell - 1] = ' ';
      marks.remove(cell - 1);
    }
    if (x + 1 < size.width() && points[cell + 1] == RIGHT_HALF) {
      points[cell + 1] = ' ';
    }
    points[cell] = ' ';
    marks.remove(cell);
  }

  private void join(int x, int y, int directions) {
    if (x < 0 || y < 0 || x >= size.width() || y >= size.height()) {
      return;
    }
    int cell = cell(x, y);
    joints[cell] |= (byte) directions;
  }

  private void mark(boolean[] flags, Area area) {
    for (int y = Math.max(0, area.y()); y < Math.min(size.height(), area.bottom()); y++) {
      for (int x = Math.max(0, area.x()); x < Math.min(size.width(), area.right()); x++) {
        flags[cell(x, y)] = true;
      }
    }
  }

  private int cell(int x, int y) {
    return y * size.width() + x;
  }

  /// Whether the text has only characters that never combine: ASCII, and the blocks and symbols
  /// that lists and maps are full of.
  private static boolean isComposed(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > '~' && (c < '─' || c > '➿')) {
        return false;
      }
    }
    return true;
  }

  /// Replacements of the dashboard's symbols on terminals that have only ASCII.
  static final class Ascii {
    private Ascii() {}

    static int nearest(int point) {
      return switch (point) {
        case '●' -> '*';
        case '◐', '◌' -> '~';
        case '○' -> 'o';
        case '✖' -> 'x';
        case '✔' -> 'v';
        case '›', '»', '▶' -> '>';
        case '◀' -> '<';
        case '…' -> '~';
        case '·' -> '.';
        case '▲' -> '^';
        case '▼' -> 'v';
        case '▓', '█', '━' -> '#';
        case '░' -> '.';
        case '▁', '▂' -> '_';
        case '▃', '▄', '▅' -> '-';
        case '▆', '▇' -> '=';
        case '→' -> '>';
        case '─' -> '-';
        case '│', '▏' -> '|';
        default -> '?';
      };
    }
  }
}
