package skep.tui.lists;

import java.util.List;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.StackHealth;

/// The list of stacks.
public final class StackTable {
  private StackTable() {}

  public static Table<StackHealth> of(DashRows sight) {
    return Table.of(columns(sight), sight.stacks(), row -> Ref.stack(row.name()));
  }

  private static List<Column<StackHealth>> columns(DashRows sight) {
    return List.of(
        Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
        Column.number(
            "SERVICES",
            8,
            0,
            row -> Cell.of(row.services().size()),
            row -> (double) row.services().size()),
        Column.number("TASKS", 5, 0, StackTable::tasks, row -> (double) row.running()),
        Column.text(
            "STATE", 8, 0, row -> new Cell(row.state().word(), Style.of(row.state().tone()))),
        Column.wide("PORTS/NOTE", 10, 1, row -> note(sight, row)));
  }

  private static Cell tasks(StackHealth row) {
    return new Cell(
        row.running() + "/" + row.desired(),
        row.running() == row.desired() ? Style.PLAIN : Style.of(row.state().tone()));
  }

  /// Why it is not as it should be comes first.
  private static Cell note(DashRows sight, StackHealth row) {
    if (ServiceFacts.isInMaintenance(sight, row.services())) {
      var reason = row.reason().isEmpty() ? "" : "; " + row.reason();
      return new Cell("maintenance" + reason, Style.WARN);
    }
    return row.reason().isEmpty()
        ? Cell.of(row.ports())
        : new Cell(row.reason(), Style.of(row.state().tone()));
  }
}
