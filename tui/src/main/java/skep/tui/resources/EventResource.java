package skep.tui.resources;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.model.Service;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.view.EventLine;
import skep.view.ServiceHealth;

/// The events. The keys of a row act on the object to which the event happened.
public final class EventResource implements Resource {

  @Override
  public Optional<Ref> subject(DashRows sight, Ref ref) {
    return object(sight, ref).flatMap(it -> Resource.subjectOf(sight, it));
  }

  @Override
  public Ref inspected(DashRows sight, Ref ref) {
    return object(sight, ref).orElse(ref);
  }

  @Override
  public Optional<NextStep> open(DashRows sight, Ref ref) {
    return object(sight, ref).flatMap(it -> Resource.of(it).open(sight, it));
  }

  public static Table<EventLine> of(DashRows sight) {
    return of(sight, sight.swarm().events());
  }

  /// Only what happened to one thing and to its tasks.
  public static Table<EventLine> about(DashRows sight, Ref ref) {
    var swarm = sight.swarm().objects();
    var services =
        ref.kind() == Ref.Kind.STACK
            ? sight.servicesOfStack(ref.id()).stream().map(ServiceHealth::service).toList()
            : swarm.service(ref.id()).stream().toList();
    var node = ref.kind() == Ref.Kind.NODE ? swarm.nodeName(ref.id()) : "";
    return of(
        sight,
        sight.swarm().events().stream()
            .filter(
                line ->
                    Ref.of(line).equals(ref)
                        || services.stream().anyMatch(service -> isOf(service, line))
                        || (!node.isEmpty() && line.node().equals(node)))
            .toList());
  }

  private static boolean isOf(Service service, EventLine line) {
    return line.id().equals(service.id()) || line.subject().startsWith(service.name() + ".");
  }

  private static Table<EventLine> of(DashRows sight, List<EventLine> lines) {
    return Table.of(
        List.of(
            Column.text("TIME", 8, 0, (EventLine line) -> Cell.dim(time(sight, line)))
                .sortedBy(Comparator.comparingLong(EventLine::number).reversed()),
            Column.text("OBJECT", 10, 0, line -> Cell.of(line.subject())),
            Column.text("NODE", 6, 1, line -> Cell.of(line.node())),
            Column.wide("WHAT", 20, 0, line -> new Cell(line.text(), Style.of(line.tone())))),
        lines.reversed(),
        line -> new Ref(Ref.Kind.EVENT, Long.toString(line.number())));
  }

  private static String time(DashRows sight, EventLine line) {
    return sight.clock().isAbsolute() ? sight.since(line.time()) : sight.timeOfDay(line.time());
  }

  private static Optional<Ref> object(DashRows sight, Ref ref) {
    return sight.swarm().events().stream()
        .filter(line -> String.valueOf(line.number()).equals(ref.id()))
        .map(Ref::of)
        .findFirst();
  }
}
