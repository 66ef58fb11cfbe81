package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import skep.health.NodeHealth;
import skep.health.ServiceHealth;
import skep.model.Node.Availability;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// Table of work in progress: services that are not yet as they should be, nodes being emptied,
/// managers on their way in or out.
public final class OperationTable {
  private static final int BAR = 10;

  /// One operation.
  ///
  /// @param what the verb
  /// @param done of `whole`, in `unit`
  /// @param note what it waits for; empty: nothing in particular
  /// @param about what it is about
  public record Operation(
      String what, String name, long done, long whole, String unit, String note, Ref about) {}

  private OperationTable() {}

  public static Table<Operation> of(DashRows dashRows) {
    return Table.of(
        List.of(
            Column.text("OPERATION", 10, 0, operation -> Cell.of(operation.what())),
            Column.text("OBJECT", 8, 0, operation -> Cell.of(operation.name())),
            Column.text("PROGRESS", 22, 0, OperationTable::progress),
            Column.wide("NOTE", 10, 1, operation -> new Cell(operation.note(), Style.WARN))),
        operations(dashRows),
        Operation::about);
  }

  /// Operations under way, by kind and name.
  public static List<Operation> operations(DashRows dashRows) {
    var operations = new ArrayList<Operation>();
    dashRows.services().forEach(row -> service(row, operations));
    dashRows.nodes().forEach(row -> node(row, operations));
    return operations;
  }

  private static void service(ServiceHealth row, List<Operation> operations) {
    switch (row.state()) {
      case UPDATING, PAUSED ->
          operations.add(operation("update", row, row.updated(), row.desired()));
      case STARTING, PENDING, FAILING ->
          operations.add(operation("start", row, row.running(), row.desired()));
      case STOPPING -> operations.add(operation("stop", row, 0, row.running() - row.desired()));
      case RUNNING, STOPPED, COMPLETE, SCHEDULED -> {}
    }
  }

  private static Operation operation(String what, ServiceHealth row, long done, long whole) {
    return new Operation(what, row.name(), done, whole, "tasks", row.reason(), Ref.of(row));
  }

  private static void node(NodeHealth row, List<Operation> operations) {
    int left = row.running() + row.others();
    if (row.node().spec().availability() == Availability.DRAIN && left > 0) {
      operations.add(new Operation("drain", row.name(), 0, left, "tasks left", "", Ref.of(row)));
    }
    if (row.role().equals("joining") || row.role().equals("leaving")) {
      var note = row.node().managerStatus().map(manager -> manager.message()).orElse("");
      var what = row.role().equals("joining") ? "promote" : "demote";
      operations.add(new Operation(what, row.name(), 0, 1, "vote", note, Ref.of(row)));
    }
  }

  private static Cell progress(Operation operation) {
    var bar = Amounts.bar(operation.done(), operation.whole(), BAR);
    return new Cell(
        "%s %d/%d %s".formatted(bar, operation.done(), operation.whole(), operation.unit()),
        Style.ACCENT);
  }
}
