package skep.tui.resources;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.health.EventLine;
import skep.health.ServiceHealth;
import skep.model.Service;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The events. The keys of a row act on the object to which the event happened.
public final class EventResource implements Resource {

  @Override
  public Optional<Ref> subject(DashRows dashRows, Ref ref) {
    return object(dashRows, ref).flatMap(it -> Resource.subjectOf(dashRows, it));
  }

  @Override
  public Ref inspected(DashRows dashRows, Ref ref) {
    return object(dashRows, ref).orElse(ref);
  }

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return object(dashRows, ref).flatMap(it -> Resource.of(it).open(dashRows, it));
  }

  public static Table<EventLine> of(DashRows dashRows) {
    return of(dashRows, dashRows.swarm().events());
  }

  /// Only what happened to one thing and to its tasks.
  public static Table<EventLine> about(DashRows dashRows, Ref ref) {
    var swarm = dashRows.swarm().objects();
    var services =
        ref.kind() == Ref.Kind.STACK
            ? dashRows.servicesOfStack(ref.id()).stream().map(ServiceHealth::service).toList()
            : swarm.service(ref.id()).stream().toList();
    var node = ref.kind() == Ref.Kind.NODE ? swarm.nodeName(ref.id()) : "";
    return of(
        dashRows,
        dashRows.swarm().events().stream()
            .filter(line ->
                Ref.of(line).equals(ref)
                    || services.stream().anyMatch(service -> isOf(service, line))
                    || (!node.isEmpty() && line.node().equals(node)))
            .toList());
  }

  private static boolean isOf(Service service, EventLine line) {
    return line.id().equals(service.id()) || line.subject().startsWith(service.name() + ".");
  }

  private static Table<EventLine> of(DashRows dashRows, List<EventLine> lines) {
    return Table.of(
        List.of(
            Column.text("TIME", 8, 0, (EventLine line) -> Cell.dim(time(dashRows, line)))
                .sortedBy(Comparator.comparingLong(EventLine::number).reversed()),
            Column.text("OBJECT", 10, 0, line -> Cell.of(line.subject())),
            Column.text("NODE", 6, 1, line -> Cell.of(line.node())),
            Column.wide("WHAT", 20, 0, line -> new Cell(line.text(), Style.of(line.tone())))),
        lines.reversed(),
        line -> new Ref(Ref.Kind.EVENT, Long.toString(line.number())));
  }

  private static String time(DashRows dashRows, EventLine line) {
    return dashRows.clock().isAbsolute()
        ? dashRows.since(line.time())
        : dashRows.timeOfDay(line.time());
  }

  private static Optional<Ref> object(DashRows dashRows, Ref ref) {
    return dashRows.swarm().events().stream()
        .filter(line -> String.valueOf(line.number()).equals(ref.id()))
        .map(Ref::of)
        .findFirst();
  }
}
