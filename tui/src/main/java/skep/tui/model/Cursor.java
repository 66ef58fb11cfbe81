package skep.tui.model;

import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import skep.tui.cells.Style;
import skep.tui.lists.Ref;

/// Keeps the cursor and the marks of the focused list on objects that it shows.
final class Cursor {
  private Cursor() {}

  /// Puts the cursor on the object at which it is drawn, so that it stays there when rows come, go
  /// or are filtered. The cursor and the mark of a task that was replaced go to its successor.
  static DashModel settled(DashModel before, DashModel model) {
    var here = model.here();
    var list = here.list();
    // A list of events shows the newest one until the user moves in it.
    boolean isFollowing = isOfEvents(here) && list.cursor().isEmpty();
    if (isFollowing
        || model.popup() instanceof Popup.FilterPrompt
        || (list.cursor().isPresent() && hasSameRows(before, model))) {
      return model;
    }
    var table = Panes.table(model.dashRows(), here);
    var rows = new LinkedHashSet<Ref>();
    IntStream.range(0, table.size()).forEach(row -> rows.add(table.refAt(row)));
    var marks = new TreeSet<Ref>();
    list.marks().forEach(mark -> listed(mark, rows, before, model).ifPresent(marks::add));
    var moved = list.withCursor(list.cursor().flatMap(it -> listed(it, rows, before, model)));
    int position = table.position(moved);
    var pinned = position < 0 ? list : list.at(table.refAt(position), position);
    var after = model.with(here.with(pinned.withMarks(marks)));
    int dropped = list.marks().size() - marks.size();
    return dropped == 0
        ? after
        : after.saying(
            "unmarked %d %s hidden or gone"
                .formatted(dropped, dropped == 1 ? "row that is" : "rows that are"),
            Style.WARN);
  }

  static boolean isOfEvents(Place place) {
    return place.pane() == Pane.EVENTS || place.pane() == Pane.EVENTS_OF;
  }

  /// Compares identities, because this runs for each event and the swarm may be large.
  @SuppressWarnings("ReferenceEquality")
  private static boolean hasSameRows(DashModel before, DashModel model) {
    return before.held().orElse(before.swarm()) == model.held().orElse(model.swarm())
        && before.trail() == model.trail()
        && before.fetched() == model.fetched()
        && before.time() == model.time()
        && !(before.popup() instanceof Popup.FilterPrompt);
  }

  /// The row of the object, or of the task that has taken its place.
  private static Optional<Ref> listed(Ref ref, Set<Ref> rows, DashModel before, DashModel model) {
    if (rows.contains(ref)) {
      return Optional.of(ref);
    }
    var health = model.dashRows().health();
    return before.dashRows().health().task(ref.id()).stream()
        .flatMap(old ->
            health.tasksOfService(old.task().serviceId()).stream()
                .filter(row -> row.isCurrent() && row.name().equals(old.name())))
        .map(Ref::of)
        .filter(rows::contains)
        .findFirst();
  }
}
