package skep.tui.model;

import skep.tui.keys.Action;
import skep.tui.lists.ListState;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;

/// Movements of the cursor, and of text.
final class Movement {
  /// Rows of a screen that are not rows of a list.
  private static final int AROUND = 9;

  /// The position in a text that keeps its end in sight while it grows.
  static final int END = Integer.MAX_VALUE / 2;

  private Movement() {}

  static DashModel moved(DashModel model, Action.Move action) {
    var here = model.here();
    if (action == Action.Move.PANE || action == Action.Move.PANE_BACK) {
      int step = action == Action.Move.PANE ? 1 : -1;
      var next = here.focused(here.focus() + step);
      boolean isGone = next.pane() == Pane.TROUBLES && TroubleTable.isEmpty(model.dashRows());
      return model.with(isGone ? next.focused(next.focus() + step) : next);
    }
    if (here.view() == View.STREAM) {
      int last = Math.max(0, Texts.rows(model).size() - model.usableHeight() + AROUND - 1);
      int line = target(model, action, Math.min(here.list().index(), last), last);
      return model.with(here.with(at(here, line == last ? END : line)));
    }
    if (here.pane() == Pane.TEXT) {
      if (action == Action.Move.LEFT || action == Action.Move.RIGHT) {
        return model;
      }
      int last = Math.max(0, Texts.rows(model).size() - 1);
      return model.with(here.with(at(here, target(model, action, here.list().index(), last))));
    }
    var table = Panes.table(model.dashRows(), here);
    if (table.size() == 0) {
      return model;
    }
    if (action == Action.Move.TOP && Cursor.isOfEvents(here)) {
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
    if (here.pane() != Pane.TEXT || wanted.isEmpty()) {
      return model;
    }
    var lines = Texts.rows(model);
    for (int i = 1; i <= lines.size(); i++) {
      int line = Math.floorMod(here.list().index() + step * i, lines.size());
      if (wanted.get().matcher(lines.get(line)).find()) {
        return model.with(here.with(at(here, line)));
      }
    }
    return model;
  }

  private static ListState at(Place here, int line) {
    return here.list().at(new Ref(Ref.Kind.LINE, String.valueOf(line)), line);
  }

  private static int target(DashModel model, Action.Move action, int from, int last) {
    int page = Math.max(1, model.usableHeight() - AROUND);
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
