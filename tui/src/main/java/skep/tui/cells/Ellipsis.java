package skep.tui.cells;

import java.util.Arrays;
import java.util.List;
import skep.health.DisplayWidth;

/// Shortens names so that they still differ.
public final class Ellipsis {
  /// Characters that are kept before the first difference, so that it can be read.
  private static final int CONTEXT = 3;

  private Ellipsis() {}

  /// Cuts the name in the middle. If another name would then look the same, shows the place where
  /// the two first differ.
  public static String among(String name, List<String> others, int width) {
    var cut = inMiddle(name, width);
    int common =
        others.stream()
            .filter(other -> !other.equals(name) && inMiddle(other, width).equals(cut))
            .mapToInt(other -> Arrays.mismatch(name.toCharArray(), other.toCharArray()))
            .min()
            .orElse(0);
    return common <= CONTEXT
        ? cut
        : DisplayWidth.cut("…" + name.substring(common - CONTEXT), width, "…");
  }

  private static String inMiddle(String name, int width) {
    if (DisplayWidth.of(name) <= width) {
      return name;
    }
    var head = DisplayWidth.cut(name, (width + 1) / 2, "…");
    var tail = name;
    while (!tail.isEmpty() && DisplayWidth.of(head + tail) > width) {
      tail = tail.substring(tail.offsetByCodePoints(0, 1));
    }
    return head + tail;
  }
}
