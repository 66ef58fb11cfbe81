package skep.core.access;

import java.util.List;

/// skep's own labels, for the tests of other packages.
public final class ListedLabels {
  private ListedLabels() {}

  /// A label of each row of the table, also of those that are closed to deployers.
  public static List<String> all() {
    return KnownLabel.ALL.stream()
        .map(row -> row.name() + (row.name().endsWith(".") ? "exclude" : ""))
        .toList();
  }
}
