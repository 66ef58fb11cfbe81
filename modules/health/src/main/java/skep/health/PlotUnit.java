package skep.health;

import java.util.Locale;

/// What the values of a [Plot] measure: how they are written, and where their scale ends.
public enum PlotUnit {
  /// Whole things, such as restarts.
  COUNT(1),
  /// Things in a second.
  RATE(1),
  /// 100 is all, or one core.
  PERCENT(10),
  BYTES(1 << 20),
  MILLISECONDS(10);

  /// The lowest end of a scale, so that noise near zero does not fill a plot.
  private final double least;

  PlotUnit(double least) {
    this.least = least;
  }

  /// At most five characters for usual values: `1.2k`, `38%`, `512M`, `250ms`, `1.5s`; `-` for
  /// `NaN`.
  public String format(double value) {
    if (!Double.isFinite(value)) {
      return "-";
    }
    return switch (this) {
      case COUNT, RATE -> scaled(value, 1000, "", "k", "M", "G");
      case PERCENT -> number(value) + "%";
      case BYTES -> scaled(value, 1024, "B", "K", "M", "G", "T", "P");
      case MILLISECONDS -> scaled(value, 1000, "ms", "s");
    };
  }

  /// A round value at or above `value`.
  double ceiling(double value) {
    double wanted = Math.max(value, least);
    double base = 1;
    while (this == BYTES && wanted > 1000 * base) {
      base *= 1024;
    }
    double power = base * Math.pow(10, Math.floor(Math.log10(Math.max(1, wanted / base))));
    for (int factor : new int[] {1, 2, 3, 4, 6, 8}) {
      if (factor * power >= wanted) {
        return factor * power;
      }
    }
    return 10 * power;
  }

  private static String scaled(double value, int base, String... suffixes) {
    double rest = value;
    int index = 0;
    while (rest >= 999.5 && index < suffixes.length - 1) {
      rest /= base;
      index++;
    }
    return number(rest) + suffixes[index];
  }

  /// One decimal below ten. A value above zero never reads as zero.
  private static String number(double value) {
    long tenths = Math.round(10 * value);
    if (value > 0 && tenths == 0) {
      return "<0.1";
    }
    return tenths >= 100 || tenths % 10 == 0
        ? String.valueOf(Math.round(value))
        : String.format(Locale.ROOT, "%.1f", value);
  }
}
