package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import com.googlecode.lanterna.TextColor;
import com.googlecode.lanterna.TextColor.ANSI;
import java.util.List;
import java.util.TreeSet;
import skep.tui.cells.Frame;
import skep.tui.cells.Style;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// Contrast of text and background, by the formula of WCAG 2: 4.5 is its least for text.
final class Contrast {
  private static final double LEAST = 4.5;
  private static final double LEAST_OF_GRAPHICS = 3;

  /// The 16 colours, in the order of their codes, as the Linux console has them and as xterm has
  /// them. With 256 colours they are not used.
  private static final List<List<Integer>> SIXTEEN =
      List.of(
          List.of(
              0x000000, 0xaa0000, 0x00aa00, 0xaa5500, 0x0000aa, 0xaa00aa, 0x00aaaa, 0xaaaaaa,
              0x555555, 0xff5555, 0x55ff55, 0xffff55, 0x5555ff, 0xff55ff, 0x55ffff, 0xffffff),
          List.of(
              0x000000, 0xcd0000, 0x00cd00, 0xcdcd00, 0x0000ee, 0xcd00cd, 0x00cdcd, 0xe5e5e5,
              0x7f7f7f, 0xff0000, 0x00ff00, 0xffff00, 0x5c5cff, 0xff00ff, 0x00ffff, 0xffffff));

  /// What terminals call dark and light: from black to One Dark, from white to a light grey.
  private static final List<Integer> DARK = List.of(0x000000, 0x282c34);

  private static final List<Integer> LIGHT = List.of(0xffffff, 0xeeeeee);

  /// A terminal's own colours.
  private record Terminal(int front, int back, List<Integer> sixteen) {}

  private record Combination(Style style, boolean isChosen, boolean isFaded)
      implements Comparable<Combination> {
    @Override
    public int compareTo(Combination other) {
      return toString().compareTo(other.toString());
    }
  }

  private Contrast() {}

  /// Every text of the screen can be read, whatever the theme.
  static void check(String name, Frame frame) {
    var used = new TreeSet<Combination>();
    for (int y = 0; y < frame.size().height(); y++) {
      for (int x = 0; x < frame.size().width(); x++) {
        if (frame.point(x, y) != ' ' && frame.style(x, y) != Style.LINE) {
          used.add(new Combination(frame.style(x, y), frame.isChosen(x, y), frame.isFaded(x, y)));
        }
      }
    }
    for (boolean isLight : new boolean[] {false, true}) {
      for (var colours : Colours.values()) {
        var palette = new Palette(new Theme(colours, isLight));
        for (var terminal : terminals(colours, isLight)) {
          for (var text : used) {
            assertThat(of(palette, text, terminal))
                .as("%s: %s, %s on %06x", name, text, colours, terminal.back())
                .isGreaterThanOrEqualTo(text.style() == Style.PLOT ? LEAST_OF_GRAPHICS : LEAST);
          }
        }
      }
    }
  }

  private static List<Terminal> terminals(Colours colours, boolean isLight) {
    int front = isLight ? 0x303030 : 0xd0d0d0;
    return colours == Colours.INDEXED
        ? (isLight ? LIGHT : DARK)
            .stream().map(back -> new Terminal(front, back, SIXTEEN.getFirst())).toList()
        : SIXTEEN.stream()
            .map(sixteen -> new Terminal(front, isLight ? 0xffffff : 0, sixteen))
            .toList();
  }

  private static double of(Palette palette, Combination text, Terminal terminal) {
    var shown = palette.appearance(text.style(), text.isChosen(), text.isFaded());
    double front = luminance(rgb(shown.front(), terminal.front(), terminal));
    double back = luminance(rgb(shown.back(), terminal.back(), terminal));
    return (Math.max(front, back) + 0.05) / (Math.min(front, back) + 0.05);
  }

  private static int rgb(TextColor colour, int own, Terminal terminal) {
    if (colour == ANSI.DEFAULT) {
      return own;
    }
    if (colour instanceof ANSI basic) {
      // DEFAULT stands between the dark and the bright ones.
      int index = List.of(ANSI.values()).indexOf(basic);
      return terminal.sixteen().get(basic.isBright() ? index - 1 : index);
    }
    return colour.getRed() << 16 | colour.getGreen() << 8 | colour.getBlue();
  }

  private static double luminance(int rgb) {
    return 0.2126 * linear(rgb >> 16) + 0.7152 * linear(rgb >> 8) + 0.0722 * linear(rgb);
  }

  private static double linear(int channel) {
    double share = (channel & 0xff) / 255.0;
    return share <= 0.04045 ? share / 12.92 : Math.pow((share + 0.055) / 1.055, 2.4);
  }
}
