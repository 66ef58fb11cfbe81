package skep.tui.model;

import skep.tui.keys.Action;
import skep.tui.lists.ListState;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;

/// Movements of the cursor, and of text.
final class Movement {
  /// Rows of a screen that are not rows of a list.
  private static final int AROUND = 9;

  private Movement() {}

  /// The cursor on the object that it is shown at, so that it stays there when rows come, go or are
  /// filtered. A list of events begins at the newest one until the user moves in it.
  static DashModel pinned(DashModel model) {
    var here = model.here();
    boolean isTyping = model.popup() instanceof Popup.FilterPrompt;
    return isOfEvents(here) || isTyping || here.list().cursor().isPresent() ? model : chosen(model);
  }

  private static boolean isOfEvents(Place place) {
    return place.pane() == Pane.EVENTS || place.pane() == Pane.EVENTS_OF;
  }

  /// The cursor on the object that it is shown at now.
  static DashModel chosen(DashModel model) {
    var here = model.here();
    var table = Panes.table(model.sight(), here);
    int position = table.position(here.list());
    return position < 0
        ? model
        : model.with(here.with(here.list().at(table.refAt(position), position)));
  }

  static DashModel moved(DashModel model, Action.Move action) {
    var here = model.here();
    if (action == Action.Move.PANE || action == Action.Move.PANE_BACK) {
      int step = action == Action.Move.PANE ? 1 : -1;
      var next = here.focused(here.focus() + step);
      boolean isGone = next.pane() == Pane.TROUBLES && TroubleTable.isEmpty(model.sight());
      return model.with(isGone ? next.focused(next.focus() + step) : next);
    }
    if (here.pane() == Pane.TEXT || here.pane() == Pane.LOGS) {
      int last = Math.max(0, Texts.lines(model).size() - 1);
      boolean isAtEnd = here.pane() == Pane.LOGS && model.logs().isFollowing();
      int line = target(model, action, isAtEnd ? last : here.list().index(), last);
      return model
          .with(here.with(at(here, line)))
          .withLogs(model.logs().withIsFollowing(line == last));
    }
    var table = Panes.table(model.sight(), here);
    if (table.size() == 0) {
      return model;
    }
    if (action == Action.Move.TOP && isOfEvents(here)) {
      return model.with(here.with(here.list().atTop()));
    }
    int position = table.position(here.list());
    int row = target(model, action, position, table.size() - 1);
    return model.with(here.with(here.list().at(table.refAt(row), row)));
  }

  /// To the next line that the filter marks.
  static DashModel toMatch(DashModel model, int step) {
    var here = model.here();
    var wanted = here.list().filter().highlight();
    boolean isText = here.pane() == Pane.TEXT || here.pane() == Pane.LOGS;
    if (!isText || wanted.isEmpty()) {
      return model;
    }
    var lines = Texts.lines(model);
    for (int i = 1; i <= lines.size(); i++) {
      int line = Math.floorMod(here.list().index() + step * i, lines.size());
      if (wanted.get().matcher(lines.get(line)).find()) {
        return model.with(here.with(at(here, line))).withLogs(model.logs().withIsFollowing(false));
      }
    }
    return model;
  }

  private static ListState at(Place here, int line) {
    return here.list().at(new Ref(Ref.Kind.LINE, String.valueOf(line)), line);
  }

  private static int target(DashModel model, Action.Move action, int from, int last) {
    int page = Math.max(1, model.size().height() - AROUND);
    int to =
        switch (action) {
          case UP, LEFT -> from - 1;
          case DOWN, RIGHT -> from + 1;
          case TOP -> 0;
          case BOTTOM -> last;
          case PAGE_UP -> from - page;
          case PAGE_DOWN -> from + page;
          case HALF_UP -> from - page / 2;
          case HALF_DOWN -> from + page / 2;
          case PANE, PANE_BACK -> from;
        };
    return Math.clamp(to, 0, last);
  }
}
