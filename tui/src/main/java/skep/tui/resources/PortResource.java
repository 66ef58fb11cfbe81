package skep.tui.resources;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.client.IngressPort;
import skep.client.IngressPort.OnNode;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.SharedCells;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The published ports, with the tasks behind each and its state on each node. A port's menu is
/// that of its service.
public final class PortResource implements Resource {

  @Override
  public Optional<Ref> subject(DashRows dashRows, Ref ref) {
    return dashRows.port(ref.id()).map(port -> Ref.service(port.serviceId()));
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return Optional.of(ResourcePage.PORT.of(ref));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.WHY);
  }

  public static Table<IngressPort> ports(DashRows dashRows) {
    return Table.of(
            List.of(
                Column.text("PORT", 9, 0, port -> Cell.of(Ref.of(port).id())),
                Column.text("SERVICE", 8, 0, port -> Cell.of(port.service())),
                Column.text(
                    "TARGET", 7, 2, port -> Cell.dim(port.targetPort() + "/" + port.protocol())),
                Column.number("TASKS", 5, 0, PortResource::tasks, port -> port.backends().size()),
                Column.number("NODES", 5, 1, PortResource::nodes, port -> (double) serving(port)),
                Column.amount(
                    "CONN/S", 6, 0, IngressPort::connectionsPerSecond, PortResource::rate),
                Column.count("ACTIVE", 6, 1, port -> (double) port.active()),
                Column.wide("NOTE", 10, 1, PortResource::note)),
            dashRows.swarm().ports(),
            Ref::of)
        .whenEmpty(dashRows.whenLeaderHasNone("no service publishes a port"));
  }

  /// The tasks behind a port.
  public static Table<IngressPort.Backend> backends(IngressPort port) {
    return Table.of(
        List.of(
            Column.text("TASK", 10, 0, one -> Cell.of(one.task())),
            Column.text("NODE", 8, 0, one -> Cell.of(one.node())),
            Column.text("ADDRESS", 15, 1, one -> Cell.dim(one.address())),
            Column.count("TAKEN", 6, 0, one -> (double) one.accepted()),
            Column.count("ACTIVE", 6, 0, one -> (double) one.active()),
            Column.number("FAILED", 6, 0, PortResource::failed, one -> (double) one.failed()),
            Column.wide("NOTE", 8, 2, PortResource::ejected)),
        port.backends(),
        one -> Ref.task(one.taskId()));
  }

  /// How the nodes do with a port.
  public static Table<OnNode> onNodes(IngressPort port) {
    return Table.of(
        List.of(
            Column.text("NODE", 8, 0, one -> Cell.of(one.node())),
            Column.text("STATE", 8, 0, one -> new Cell(one.state(), style(one))),
            Column.text("ADDRESS", 10, 3, one -> Cell.dim(one.address())),
            Column.amount("CONN/S", 6, 0, OnNode::connectionsPerSecond, PortResource::rate),
            Column.count("ACTIVE", 6, 1, one -> (double) one.active()),
            Column.amount("IN", 6, 2, OnNode::bytesIn, SharedCells::bytes),
            Column.amount("OUT", 6, 2, OnNode::bytesOut, SharedCells::bytes),
            Column.wide("NOTE", 8, 1, one -> new Cell(one.text(), style(one)))),
        port.nodes(),
        one -> Ref.node(one.nodeId()));
  }

  private static Cell tasks(IngressPort port) {
    int count = port.backends().size();
    return count == 0 ? new Cell("0", Style.BAD) : Cell.of(count);
  }

  private static long serving(IngressPort port) {
    return port.nodes().stream().filter(one -> !style(one).equals(Style.BAD)).count();
  }

  private static Cell nodes(IngressPort port) {
    long serving = serving(port);
    return new Cell(
        serving + "/" + port.nodes().size(),
        serving == port.nodes().size() ? Style.PLAIN : Style.WARN);
  }

  private static Cell note(IngressPort port) {
    if (port.backends().isEmpty()) {
      return new Cell("no task runs", Style.BAD);
    }
    var trouble =
        port.nodes().stream()
            .filter(one -> !one.text().isEmpty())
            .map(one -> one.node() + ": " + one.text())
            .collect(Collectors.joining("; "));
    return trouble.isEmpty()
        ? Cell.dim(String.join(",", port.options()))
        : new Cell(trouble, Style.WARN);
  }

  private static Cell failed(IngressPort.Backend one) {
    return one.failed() == 0 ? Cell.dim("0") : new Cell(Long.toString(one.failed()), Style.WARN);
  }

  private static Cell ejected(IngressPort.Backend one) {
    return one.ejectedBy() == 0
        ? Cell.of("")
        : new Cell("skipped by %d nodes".formatted(one.ejectedBy()), Style.WARN);
  }

  private static Style style(OnNode one) {
    return switch (one.state()) {
      case "serving" -> Style.GOOD;
      case "degraded", "behind" -> Style.WARN;
      default -> Style.BAD;
    };
  }

  static Cell rate(double perSecond) {
    return Cell.of(String.format(Locale.ROOT, "%.1f", perSecond));
  }
}
