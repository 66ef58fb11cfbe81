package skep.tui.lists;

import java.util.List;
import java.util.Locale;
import skep.health.PlotUnit;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;

/// Numbers for narrow columns.
public final class Amounts {
  private static final String[] UNITS = {"B", "K", "M", "G", "T", "P"};
  private static final String BARS = "▁▂▃▄▅▆▇█";

  private Amounts() {}

  /// `512B`, `1.5K`, `61G`: powers of 1024.
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1024 && unit < UNITS.length - 1) {
      value /= 1024;
      unit++;
    }
    // String.format is slow, and lists have hundreds of amounts.
    long tenths = Math.round(10 * value);
    var number =
        value < 10 && unit > 0
            ? tenths / 10 + "." + tenths % 10
            : String.valueOf(Math.round(value));
    return number + UNITS[unit];
  }

  /// `▓▓▓░░░`: `part` of `whole` in `width` columns.
  public static String bar(long part, long whole, int width) {
    int filled = whole <= 0 ? 0 : (int) Math.min(width, part * width / whole);
    return "▓".repeat(filled) + "░".repeat(width - filled);
  }

  /// `0.4`, `75`, `1.2k`: events per second.
  public static String rate(double perSecond) {
    if (perSecond >= 1000) {
      return String.format(Locale.ROOT, "%.1fk", perSecond / 1000);
    }
    return perSecond >= 10 || perSecond == 0
        ? String.valueOf(Math.round(perSecond))
        : String.format(Locale.ROOT, "%.1f", perSecond);
  }

  /// `38%`; much of something stands out.
  public static Cell percent(double value) {
    var style = value >= 90 ? Style.BAD : value >= 75 ? Style.WARN : Style.PLAIN;
    return new Cell(Math.round(value) + "%", style);
  }

  /// The share of requests that failed, in per cent.
  public static Cell errorShare(double percent) {
    var style = percent >= 5 ? Style.BAD : percent >= 1 ? Style.WARN : Style.PLAIN;
    return new Cell(PlotUnit.PERCENT.format(percent), style);
  }

  /// One column for each value, `▁` to `█`.
  ///
  /// @param most the value of a full column
  public static String spark(List<Double> values, double most) {
    var text = new StringBuilder();
    for (double value : values) {
      double share = most <= 0 ? 0 : Math.clamp(value / most, 0, 1);
      text.append(BARS.charAt((int) Math.round(share * (BARS.length() - 1))));
    }
    return text.toString();
  }
}
