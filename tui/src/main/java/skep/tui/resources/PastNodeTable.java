package skep.tui.resources;

import java.util.Comparator;
import java.util.List;
import skep.health.NaturalOrder;
import skep.health.NodeHealth;
import skep.health.problems.PastMinute.PastNode;
import skep.protocol.StatsPoint;
import skep.protocol.model.SeriesKind;
import skep.tui.cells.Style;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The nodes of a past minute.
public final class PastNodeTable {
  private PastNodeTable() {}

  public static Table<PastNode> of(DashRows dashRows) {
    var nodes =
        dashRows.time().state().stream()
            .flatMap(minute -> minute.nodes().stream())
            .sorted(Comparator.comparing(PastNode::name, NaturalOrder.ORDER))
            .toList();
    List<Column<PastNode>> columns =
        List.of(
            Column.text("NAME", 4, 0, node -> Cell.of(node.name())),
            Column.text("ROLE", 7, 1, node -> NodeResource.role(node.role())),
            Column.text("STATE", 5, 0, PastNodeTable::state),
            Column.count("TASKS", 5, 4, node -> node.tasks()),
            Column.amount("CPU", 4, 1, node -> cpu(dashRows, node), Amounts::percent),
            Column.amount("MEM", 4, 1, node -> memory(dashRows, node), Amounts::percent));
    return Table.of(columns, nodes, node -> dashRows.current(Ref.node(node.name())))
        .whenEmpty(dashRows.whenEmpty());
  }

  private static Cell state(PastNode node) {
    boolean isRestricted = node.state().equals("ready") && !node.availability().equals("active");
    var wire = isRestricted ? node.availability() : node.state();
    var style = wire.equals("ready") ? Style.GOOD : wire.equals("down") ? Style.BAD : Style.WARN;
    return new Cell(NodeHealth.stateWord(wire), style);
  }

  /// Negative if it was not recorded.
  private static double cpu(DashRows dashRows, PastNode node) {
    return dashRows
        .time()
        .numbers(SeriesKind.NODE, node.name())
        .flatMap(StatsPoint::cpuPercent)
        .orElse(-1.0);
  }

  private static double memory(DashRows dashRows, PastNode node) {
    var point = dashRows.time().numbers(SeriesKind.NODE, node.name());
    return point
        .flatMap(StatsPoint::memoryLimitBytes)
        .filter(all -> all > 0)
        .flatMap(all -> point.flatMap(StatsPoint::memoryBytes).map(used -> 100.0 * used / all))
        .orElse(-1.0);
  }
}
