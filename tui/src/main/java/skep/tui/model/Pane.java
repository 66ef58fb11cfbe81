package skep.tui.model;

import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import skep.health.SwarmHealth;
import skep.health.TaskHealth;
import skep.tui.lists.AppTable;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.TimelineTable;
import skep.tui.lists.TroubleTable;
import skep.tui.resources.EventResource;
import skep.tui.resources.NodeResource;
import skep.tui.resources.PastNodeTable;
import skep.tui.resources.ServiceResource;
import skep.tui.resources.TaskResource;

/// One part of a view: its title, and where its rows come from. Compared by identity; a pane has a
/// constant here only if code outside of [View] refers to it.
public final class Pane {
  public static final Pane TROUBLES = of("Problems", TroubleTable::of).alsoInThePast();
  public static final Pane APPS = of("Projects", AppTable::of).alsoInThePast();
  public static final Pane NODES =
      of("Nodes", NodeResource::of).inThePast((rows, _) -> PastNodeTable.of(rows));
  public static final Pane BRIEF_NODES =
      of("Nodes", NodeResource::brief).inThePast((rows, _) -> PastNodeTable.of(rows));
  public static final Pane SERVICES =
      of("Services", rows -> ServiceResource.of(rows, rows.services()))
          .inThePast((rows, _) -> AppTable.of(rows, row -> !row.isProject()));
  public static final Pane TIMELINE =
      of("Incidents and changes", rows -> TimelineTable.of(rows, "")).alsoInThePast();
  public static final Pane PLOTS = of("Plots", _ -> Table.NONE).alsoInThePast();
  public static final Pane EVENTS = of("Events", EventResource::of);
  public static final Pane EVENTS_OF = about("Events", EventResource::about);
  public static final Pane MAP = of("Node map", NodeResource::of);
  public static final Pane TEXT = of("Text", _ -> Table.NONE);
  public static final Pane LOGS = of("Logs", _ -> Table.NONE).alsoInThePast();

  private final String title;
  private final BiFunction<DashRows, Place, Table<?>> rows;
  private final Function<String, Optional<Fetched.Request>> request;
  private final Optional<BiFunction<DashRows, Place, Table<?>>> past;

  private Pane(String title, BiFunction<DashRows, Place, Table<?>> rows) {
    this(title, rows, _ -> Optional.empty(), Optional.empty());
  }

  private Pane(
      String title,
      BiFunction<DashRows, Place, Table<?>> rows,
      Function<String, Optional<Fetched.Request>> request,
      Optional<BiFunction<DashRows, Place, Table<?>>> past) {
    this.past = past;
    this.request = request;
    this.title = title;
    this.rows = rows;
  }

  /// A list of the whole swarm.
  static Pane of(String title, Function<DashRows, Table<?>> rows) {
    return new Pane(title, (all, _) -> rows.apply(all));
  }

  /// A list that belongs to the object that its view is of.
  static Pane about(String title, BiFunction<DashRows, Ref, Table<?>> rows) {
    return new Pane(
        title,
        (all, place) ->
            place.about().<Table<?>>map(ref -> rows.apply(all, ref)).orElse(Table.NONE));
  }

  /// A list that belongs to what `find` returns for the view's object; empty when that is gone.
  static <T> Pane about(
      String title, BiFunction<DashRows, String, Optional<T>> find, Function<T, Table<?>> rows) {
    return about(title, (all, ref) -> find.apply(all, ref.id()).map(rows).orElse(Table.NONE));
  }

  /// Tasks, also the ended ones if they are asked for.
  ///
  /// @param tasks by the id of the view's object, which is empty for the whole swarm
  static Pane tasks(BiFunction<SwarmHealth, String, List<TaskHealth>> tasks) {
    return new Pane(
        "Tasks",
        (all, place) ->
            TaskResource.of(
                all,
                tasks.apply(all.health(), place.about().map(Ref::id).orElse("")),
                place.isAll()));
  }

  /// The same pane, with rows that have to be requested while it is shown.
  ///
  /// @param needed by the id of the view's object, which is empty for the whole swarm
  Pane fetching(Function<String, Fetched.Request> needed) {
    return new Pane(title, rows, needed.andThen(Optional::of), past);
  }

  /// The same pane, with other rows in the past. A pane without them says that it is not recorded.
  Pane inThePast(BiFunction<DashRows, Place, Table<?>> then) {
    return new Pane(title, rows, request, Optional.of(then));
  }

  /// The same pane, whose rows follow the time that is shown.
  Pane alsoInThePast() {
    return inThePast(rows);
  }

  /// The time line of the view's object.
  static Table<?> timeline(DashRows rows, Place place) {
    return TimelineTable.of(rows, place.about().map(rows::nameOf).orElse(""));
  }

  public boolean isRecorded() {
    return past.isPresent();
  }

  Optional<Fetched.Request> request(Place place) {
    return request.apply(place.about().map(Ref::id).orElse(""));
  }

  public String title() {
    return title;
  }

  /// All rows, neither filtered nor sorted.
  Table<?> rows(DashRows all, Place place) {
    return all.time().isPast()
        ? past.<Table<?>>map(then -> then.apply(all, place)).orElse(Table.NONE)
        : rows.apply(all, place);
  }
}
