package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.ServiceHealth;
import skep.tui.keys.Action;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.TroubleTable;
import skep.tui.lists.TroubleTable.Trouble;
import skep.tui.resources.Resource;
import skep.tui.resources.ServiceResource;

/// Contents of a view's panes.
public final class Panes {
  private Panes() {}

  /// The rows of a pane, filtered and sorted as the place says. A text has none.
  ///
  /// @param index of the pane in its view
  public static Table<?> table(DashRows dashRows, Place place, int index) {
    return place.view().panes().get(index).rows(dashRows, place).as(place.lists().get(index));
  }

  /// The rows of the pane with the focus.
  public static Table<?> table(DashRows dashRows, Place place) {
    return table(dashRows, place, place.focus());
  }

  /// What the cursor is on.
  public static Optional<Ref> chosen(DashRows dashRows, Place place) {
    return table(dashRows, place).chosen(place.list());
  }

  /// What an action is for: the marked rows, else the row under the cursor.
  static List<Ref> targets(DashRows dashRows, Place place) {
    var marks = place.list().marks();
    return marks.isEmpty() ? chosen(dashRows, place).stream().toList() : List.copyOf(marks);
  }

  /// What the keys act on: the object under the cursor or of the page; a task's or route's service.
  public static Optional<Ref> subject(DashRows dashRows, Place place) {
    return chosen(dashRows, place)
        .flatMap(ref -> Resource.subjectOf(dashRows, ref))
        .or(() -> place.about().flatMap(ref -> Resource.subjectOf(dashRows, ref)));
  }

  /// The problems on the screen whose key acts on them: the one of the object under the cursor,
  /// and, wherever the cursor is, one for the rollback key and one for the repair key.
  public static List<Trouble> offering(DashRows dashRows, Place place) {
    int index = place.view().panes().indexOf(Pane.TROUBLES);
    if (index < 0
        || dashRows.time().isPast()
        || (place.isZoomed() && place.pane() != Pane.TROUBLES)) {
      return List.of();
    }
    var rows = TroubleTable.of(dashRows).as(place.lists().get(index)).items();
    var chosen = chosen(dashRows, place);
    var offering = new ArrayList<Trouble>();
    rows.stream().filter(row -> chosen.equals(Optional.of(row.about()))).forEach(offering::add);
    if (offering.stream().noneMatch(Trouble::offersRollback)) {
      // On a project's row, the key rolls that project back.
      var project = chosen.filter(ref -> ref.kind() == Ref.Kind.STACK);
      rows.stream()
          .filter(Trouble::offersRollback)
          .filter(row ->
              project.isEmpty()
                  || project.equals(
                      Resource.subjectOf(dashRows, row.about())
                          .flatMap(it -> ServiceResource.project(dashRows, it))))
          .findFirst()
          .ifPresent(offering::add);
    }
    var repaired = toRepair(dashRows, place);
    rows.stream()
        .filter(row -> row.help() == Action.Do.REPAIR && repaired.equals(Optional.of(row.about())))
        .forEach(offering::add);
    return List.copyOf(offering);
  }

  /// Whose problems the repair key opens: those at the cursor, else the first that offers the key.
  static Optional<Ref> toRepair(DashRows dashRows, Place place) {
    var rows = TroubleTable.of(dashRows).items();
    var near = troubleAt(rows, dashRows, place);
    // Beside the list, a line with steps must not lose its key to one with advice only.
    boolean isBeside = place.view() == View.OVERVIEW && place.pane() != Pane.TROUBLES;
    return near.filter(row -> !isBeside || row.offersSteps())
        .or(() -> rows.stream().filter(Trouble::offersSteps).findFirst())
        .or(() -> near)
        .or(() -> rows.stream().filter(row -> row.help() == Action.Do.REPAIR).findFirst())
        .or(() -> rows.stream().findFirst())
        .map(Trouble::about);
  }

  /// The problem of the object under the cursor or of the page, else one that affects that service.
  public static Optional<Trouble> troubleAt(DashRows dashRows, Place place) {
    return troubleAt(TroubleTable.of(dashRows).items(), dashRows, place);
  }

  private static Optional<Trouble> troubleAt(List<Trouble> rows, DashRows dashRows, Place place) {
    if (rows.isEmpty()) {
      return Optional.empty();
    }
    var near = Stream.concat(chosen(dashRows, place).stream(), place.about().stream()).toList();
    var services =
        near.stream()
            .flatMap(ref -> Resource.subjectOf(dashRows, ref).stream())
            .flatMap(ref -> dashRows.health().service(ref.id()).stream())
            .map(ServiceHealth::name)
            .toList();
    return Stream.concat(
            rows.stream().filter(row -> near.contains(row.about())),
            rows.stream()
                .filter(row -> row.problem().services().stream().anyMatch(services::contains)))
        .findFirst();
  }

  /// The rows of a pane, neither filtered nor sorted.
  public static Table<?> all(DashRows dashRows, Place place, int index) {
    return place.view().panes().get(index).rows(dashRows, place);
  }

  /// How many rows there are without the filter.
  public static int count(DashRows dashRows, Place place, int index) {
    return all(dashRows, place, index).size();
  }

  /// Follows an object that is well again from the list of what is wrong, which is gone when
  /// nothing is, to the services or nodes: the cursor stays on it.
  static DashModel withoutTroublesOver(DashModel model) {
    var here = model.here();
    if (here.pane() != Pane.TROUBLES || model.swarm().objects().isEmpty()) {
      return model;
    }
    var troubles = TroubleTable.of(model.dashRows()).items();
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
    var pane = kind == Ref.Kind.NODE ? Pane.BRIEF_NODES : Pane.APPS;
    var next = (here.isZoomed() ? here.zoomed() : here).focused(here.view().panes().indexOf(pane));
    boolean isListed = kind == Ref.Kind.SERVICE || kind == Ref.Kind.NODE;
    return model.with(
        isListed ? next.with(next.list().at(model.dashRows().current(cursor.get()), 0)) : next);
  }
}
