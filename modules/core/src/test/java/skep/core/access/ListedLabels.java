package skep.core.access;

import java.util.List;

/// skep's own labels, for the tests of other packages.
public final class ListedLabels {
  private ListedLabels() {}

  /// Returns one label for each row of [KnownLabel], including those that deployers may not set.
  public static List<String> all() {
    return KnownLabel.ALL.stream()
        .map(row -> row.name() + (row.name().endsWith(".") ? "exclude" : ""))
        .toList();
  }
}
