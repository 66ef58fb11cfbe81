package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.client.NodeUsage;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.NodeHealth;

/// The list of nodes.
public final class NodeTable {
  private static final int SPARK = 8;
  private static final double FULL = 100;

  private NodeTable() {}

  public static Table<NodeHealth> of(DashRows sight) {
    return Table.of(columns(sight), sight.nodes(), Ref::of)
        .labelled(row -> row.node().spec().labels());
  }

  /// With the few columns that fit beside the applications.
  public static Table<NodeHealth> brief(DashRows sight) {
    var columns = new ArrayList<>(columns(sight).subList(0, 6));
    columns.set(0, Column.text("NAME", 4, 0, row -> Cell.of(row.name())));
    columns.set(3, Column.number("TASKS", 5, 4, NodeTable::tasks, row -> (double) row.running()));
    return Table.of(columns, sight.nodes(), Ref::of).labelled(row -> row.node().spec().labels());
  }

  private static List<Column<NodeHealth>> columns(DashRows sight) {
    return List.of(
        Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
        Column.text("ROLE", 7, 1, row -> role(row.role())),
        Column.text("STATE", 7, 0, row -> new Cell(row.word(), Style.of(row.tone()))),
        Column.number("TASKS", 5, 0, NodeTable::tasks, row -> (double) row.running()),
        Column.number(
            "CPU",
            4,
            1,
            row -> percent(cpu(row, sight), usage(row, sight).isPresent()),
            row -> cpu(row, sight)),
        Column.number(
            "MEM",
            4,
            1,
            row -> percent(memory(row, sight), memory(row, sight) > 0),
            row -> memory(row, sight)),
        Column.text("LOAD", 8, 4, row -> Cell.dim(spark(row, sight))),
        Column.number("CPUS", 4, 4, NodeTable::cpus, NodeTable::nanoCpus),
        Column.number("MEMORY", 7, 4, NodeTable::size, NodeTable::memoryBytes),
        Column.text("ADDRESS", 10, 2, row -> Cell.of(row.node().status().addr())),
        Column.text("ENGINE", 8, 5, row -> Cell.dim(engine(row))),
        Column.wide("NOTE", 10, 3, NodeTable::note));
  }

  static Cell role(String role) {
    return switch (role) {
      case "leader" -> new Cell(role, Style.STRONG);
      case "worker" -> Cell.dim(role);
      default -> Cell.of(role);
    };
  }

  private static Cell tasks(NodeHealth row) {
    return row.others() == 0
        ? Cell.of(row.running())
        : new Cell(row.running() + "+" + row.others(), Style.WARN);
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static Optional<NodeUsage> usage(NodeHealth row, DashRows sight) {
    return sight.swarm().usage().node(row.node().id());
  }

  private static double cpu(NodeHealth row, DashRows sight) {
    return usage(row, sight).map(NodeUsage::cpuPercent).orElse(0.0);
  }

  /// Used memory in per cent; 0 if unknown.
  private static double memory(NodeHealth row, DashRows sight) {
    return usage(row, sight)
        .filter(usage -> usage.memoryTotalBytes() > 0)
        .map(usage -> 100.0 * usage.memoryBytes() / usage.memoryTotalBytes())
        .orElse(0.0);
  }

  private static Cell percent(double value, boolean isKnown) {
    return isKnown ? Amounts.percent(value) : Cell.dim("-");
  }

  private static String spark(NodeHealth row, DashRows sight) {
    var history = sight.swarm().usage().history(row.node().id()).cpu();
    return Amounts.spark(
        history.subList(Math.max(0, history.size() - SPARK), history.size()), FULL);
  }

  private static Cell cpus(NodeHealth row) {
    return Cell.dim(String.valueOf(Math.round(nanoCpus(row) / 1e9)));
  }

  private static double nanoCpus(NodeHealth row) {
    return row.node().description().resources().nanoCpus();
  }

  private static Cell size(NodeHealth row) {
    return Cell.dim(Amounts.bytes(row.node().description().resources().memoryBytes()));
  }

  private static double memoryBytes(NodeHealth row) {
    return row.node().description().resources().memoryBytes();
  }

  private static String engine(NodeHealth row) {
    return row.node().description().engine().engineVersion();
  }

  /// Why it is not as it should be, else its labels.
  private static Cell note(NodeHealth row) {
    if (!row.reason().isEmpty()) {
      return new Cell(row.reason(), row.isReady() ? Style.WARN : Style.BAD);
    }
    return Cell.dim(
        row.node().spec().labels().entrySet().stream()
            .map(label -> label.getKey() + "=" + label.getValue())
            .collect(Collectors.joining(" ")));
  }
}
