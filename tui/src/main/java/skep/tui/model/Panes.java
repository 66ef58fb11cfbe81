package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.client.IngressPort;
import skep.tui.lists.DashRows;
import skep.tui.lists.EventTable;
import skep.tui.lists.IngressTables;
import skep.tui.lists.JobTable;
import skep.tui.lists.ManagerTable;
import skep.tui.lists.NetworkTables;
import skep.tui.lists.NodeTable;
import skep.tui.lists.Ref;
import skep.tui.lists.RouteTables;
import skep.tui.lists.ServiceTable;
import skep.tui.lists.StackTable;
import skep.tui.lists.Table;
import skep.tui.lists.TaskTable;
import skep.tui.lists.TroubleTable;
import skep.tui.lists.TroubleTable.Trouble;
import skep.tui.lists.VolumeTable;
import skep.view.TaskHealth;

/// Contents of a view's panes.
public final class Panes {
  private Panes() {}

  /// The rows of a pane, filtered and sorted as the place says. A text has none.
  ///
  /// @param index of the pane in its view
  public static Table<?> table(DashRows sight, Place place, int index) {
    return all(sight, place, place.view().panes().get(index)).as(place.lists().get(index));
  }

  /// The rows of the pane with the focus.
  public static Table<?> table(DashRows sight, Place place) {
    return table(sight, place, place.focus());
  }

  /// What the cursor is on.
  public static Optional<Ref> chosen(DashRows sight, Place place) {
    return table(sight, place).chosen(place.list());
  }

  /// The problems on the screen whose key acts on them: the one of the object under the cursor, and
  /// one that a rollback fixes, wherever the cursor is.
  public static List<Trouble> offering(DashRows sight, Place place) {
    int index = place.view().panes().indexOf(Pane.TROUBLES);
    if (index < 0 || (place.isZoomed() && place.pane() != Pane.TROUBLES)) {
      return List.of();
    }
    var rows = TroubleTable.of(sight).as(place.lists().get(index)).items();
    var chosen = chosen(sight, place);
    var offering = new ArrayList<Trouble>();
    rows.stream().filter(row -> chosen.equals(Optional.of(row.about()))).forEach(offering::add);
    if (offering.stream().noneMatch(Trouble::offersRollback)) {
      rows.stream().filter(Trouble::offersRollback).findFirst().ifPresent(offering::add);
    }
    return offering;
  }

  /// How many rows there are without the filter.
  public static int count(DashRows sight, Place place, int index) {
    return all(sight, place, place.view().panes().get(index)).size();
  }

  /// The published port a place is of.
  public static Optional<IngressPort> port(DashRows sight, Place place) {
    return sight.swarm().ports().stream()
        .filter(port -> place.about().filter(IngressTables.ref(port)::equals).isPresent())
        .findFirst();
  }

  private static Table<?> all(DashRows sight, Place place, Pane pane) {
    var id = place.about().map(Ref::id).orElse("");
    return switch (pane) {
      case TROUBLES -> TroubleTable.of(sight);
      case NODES, MAP -> NodeTable.of(sight);
      case SERVICES -> ServiceTable.of(sight, sight.services());
      case TASKS -> TaskTable.of(sight, sight.tasks(), place.isAll());
      case TASKS_OF_NODE -> TaskTable.of(sight, sight.health().tasksOnNode(id), place.isAll());
      case OLD_TASKS ->
          TaskTable.ofRollout(
              sight, rollout(sight, id).stream().filter(row -> isOld(sight, row)).toList());
      case NEW_TASKS ->
          TaskTable.ofRollout(
              sight, rollout(sight, id).stream().filter(row -> !isOld(sight, row)).toList());
      case TASKS_OF_SERVICE ->
          TaskTable.of(sight, sight.health().tasksOfService(id), place.isAll());
      case NETWORKS -> NetworkTables.networks(sight);
      case SERVICES_IN_NETWORK ->
          sight.network(id).<Table<?>>map(NetworkTables::services).orElse(nothing());
      case TASKS_IN_NETWORK ->
          sight.network(id).<Table<?>>map(NetworkTables::tasks).orElse(nothing());
      case VOLUMES -> VolumeTable.of(sight);
      case STACKS -> StackTable.of(sight);
      case ROUTES -> RouteTables.routes(sight);
      case SERVICES_OF_STACK -> ServiceTable.of(sight, sight.servicesOfStack(id));
      case PORTS -> IngressTables.ports(sight);
      case BACKENDS -> port(sight, place).<Table<?>>map(IngressTables::backends).orElse(nothing());
      case PORT_NODES -> port(sight, place).<Table<?>>map(IngressTables::onNodes).orElse(nothing());
      case EVENTS -> EventTable.of(sight);
      case EVENTS_OF ->
          place.about().<Table<?>>map(ref -> EventTable.about(sight, ref)).orElse(nothing());
      case MANAGERS -> ManagerTable.of(sight);
      case JOBS -> JobTable.of(sight);
      case TEXT, LOGS -> nothing();
    };
  }

  /// The tasks that an update is about: those that have not ended, and those that failed.
  private static List<TaskHealth> rollout(DashRows sight, String service) {
    return sight.health().tasksOfService(service).stream()
        .filter(row -> !row.task().state().isTerminal() || (row.isCurrent() && row.isFailed()))
        .toList();
  }

  private static boolean isOld(DashRows sight, TaskHealth row) {
    var swarm = sight.swarm().objects();
    return swarm
        .service(row.task().serviceId())
        .filter(service -> service.isOutdated(row.task(), swarm::node))
        .isPresent();
  }

  private static Table<Ref> nothing() {
    return Table.of(List.of(), List.of(), ref -> ref);
  }

  /// Follows an object that is well again from the list of what is wrong, which is gone when
  /// nothing is, to the services or nodes: the cursor stays on it.
  static DashModel withoutTroublesOver(DashModel model) {
    var here = model.here();
    if (here.pane() != Pane.TROUBLES || model.swarm().objects().isEmpty()) {
      return model;
    }
    var troubles = TroubleTable.of(model.sight()).items();
    var cursor = here.list().cursor();
    boolean isThere =
        cursor.isEmpty() || troubles.stream().anyMatch(row -> row.about().equals(cursor.get()));
    if (!troubles.isEmpty() && isThere) {
      return model;
    }
    var kind = cursor.map(Ref::kind).orElse(Ref.Kind.LINE);
    if (!troubles.isEmpty() && kind != Ref.Kind.SERVICE && kind != Ref.Kind.NODE) {
      return model;
    }
    var pane = kind == Ref.Kind.NODE ? Pane.NODES : Pane.SERVICES;
    var next = (here.isZoomed() ? here.zoomed() : here).focused(here.view().panes().indexOf(pane));
    boolean isListed = kind == Ref.Kind.SERVICE || kind == Ref.Kind.NODE;
    return model.with(isListed ? next.with(next.list().at(cursor.get(), 0)) : next);
  }

  /// One part of a view.
  public enum Pane {
    TROUBLES("Problems"),
    NODES("Nodes"),
    SERVICES("Services"),
    TASKS("Tasks"),
    PORTS("Published ports"),
    EVENTS("Events"),
    MANAGERS("Managers"),
    JOBS("Operations"),
    MAP("Node map"),
    NETWORKS("Networks"),
    SERVICES_IN_NETWORK("Services, as they are found by name"),
    TASKS_IN_NETWORK("Tasks and their addresses"),
    STACKS("Stacks"),
    VOLUMES("Volumes"),
    ROUTES("HTTP routes"),
    SERVICES_OF_STACK("Services"),
    TASKS_OF_NODE("Tasks"),
    TASKS_OF_SERVICE("Tasks"),
    OLD_TASKS("Before the update"),
    NEW_TASKS("Now"),
    BACKENDS("Tasks behind it"),
    PORT_NODES("Nodes"),
    EVENTS_OF("Events"),
    TEXT("Text"),
    LOGS("Logs");

    private final String title;

    Pane(String title) {
      this.title = title;
    }

    public String title() {
      return title;
    }
  }
}
