package skep.tui.model;

import java.util.Arrays;
import java.util.List;
import skep.tui.cells.Style;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The views that have a name, to choose from.
final class ViewTable {
  private ViewTable() {}

  static Table<View> of() {
    return Table.of(
        List.of(
            Column.text("KEY", 3, 0, view -> new Cell(digit(view), Style.KEY)),
            Column.text("VIEW", 12, 0, view -> Cell.of(view.title())),
            Column.wide(
                "OPENED BY", 12, 0, view -> Cell.dim(":" + String.join("  :", view.words())))),
        Arrays.stream(View.values())
            .filter(view -> !view.words().isEmpty() && view != View.VIEWS)
            .toList(),
        view -> new Ref(Ref.Kind.VIEW, view.name()));
  }

  /// The first nine views have the digits, in their order.
  private static String digit(View view) {
    int index = List.of(View.values()).indexOf(view);
    return index < 9 ? String.valueOf(index + 1) : "";
  }
}
