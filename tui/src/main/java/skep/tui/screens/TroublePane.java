package skep.tui.screens;

import java.util.List;
import java.util.function.Function;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.lists.DashRows;
import skep.tui.lists.Table;
import skep.tui.lists.TroubleTable;
import skep.tui.lists.TroubleTable.Trouble;
import skep.tui.model.DashModel;
import skep.tui.model.Pane;
import skep.tui.model.Panes;
import skep.view.DisplayWidth;

/// What is wrong, a line for each: its cause, the last line of its log, and the key that helps.
final class TroublePane {
  private static final int GAP = 2;

  /// Columns left of the names: the cursor and the mark.
  private static final int MARGIN = 4;

  /// A name is cut before the cause is.
  private static final int LONGEST_NAME = 24;

  /// A shorter piece of a log says nothing.
  private static final int LEAST_LOG = 12;

  private static final int LEAST_ADVICE = 24;

  private final List<Trouble> rows;
  private final List<Trouble> offering;
  private final Table<Trouble> table;
  private final DashModel model;
  private final int name;
  private final int count;
  private final int help;

  private TroublePane(DashModel model, DashRows sight) {
    var here = model.here();
    this.model = model;
    this.table = TroubleTable.of(sight).as(here.lists().getFirst());
    this.rows = table.items();
    this.offering = Panes.offering(sight, here);
    this.name = Math.min(LONGEST_NAME, widest(Trouble::name));
    this.count = widest(Trouble::count);
    this.help = widest(this::help) + 1; // does not touch the frame
  }

  private int widest(Function<Trouble, String> text) {
    return rows.stream().mapToInt(row -> DisplayWidth.of(text.apply(row))).max().orElse(0);
  }

  /// The rows that the list needs when nothing of it is cut off.
  static int height(DashModel model, DashRows sight, int width) {
    var pane = new TroublePane(model, sight);
    return pane.rows.size() + pane.note(width).size();
  }

  static void draw(Frame frame, Area area, DashModel model, DashRows sight) {
    var pane = new TroublePane(model, sight);
    if (pane.rows.isEmpty()) {
      frame.put(area.x() + MARGIN, area.y(), "no row matches", Style.DIM);
      return;
    }
    var note = pane.note(area.width());
    var list = area.above(note.size());
    int position = pane.position();
    int first = TablePane.first(position, list.height(), pane.rows.size());
    int last = Math.min(pane.rows.size(), first + list.height());
    for (int i = first; i < last; i++) {
      var line = new Area(area.x(), area.y() + i - first, area.width(), 1);
      pane.row(frame, line, pane.rows.get(i));
      frame.click(line, new ClickTarget.ListRow(0, pane.rows.get(i).about().text()));
      if (pane.hasFocus() && i == position) {
        frame.put(line.x(), line.y(), ">", Style.KEY);
        frame.choose(line);
      }
    }
    for (int i = 0; i < note.size(); i++) {
      frame.put(area.x() + MARGIN, area.y() + last - first + i, note.get(i), Style.WARN);
    }
  }

  private int position() {
    return table.position(model.here().lists().getFirst());
  }

  private boolean hasFocus() {
    return model.here().pane() == Pane.TROUBLES;
  }

  private String help(Trouble row) {
    return model.keys().key(row.help()) + " " + row.does();
  }

  private int room(int width) {
    return width - MARGIN - name - GAP - (count == 0 ? 0 : count + GAP) - help - GAP;
  }

  /// The whole cause of the row with the cursor, when its line has no room for it.
  private List<String> note(int width) {
    if (!hasFocus() || rows.isEmpty()) {
      return List.of();
    }
    var cause = rows.get(position()).cause();
    return DisplayWidth.of(cause) <= room(width)
        ? List.of()
        : TablePane.wrapped(cause, width - MARGIN - 1);
  }

  private void row(Frame frame, Area line, Trouble row) {
    int y = line.y();
    var style = Style.of(row.tone());
    frame.put(line.x() + 2, y, row.tone().mark(), style);
    int x = line.x() + MARGIN;
    Line.of(row.name(), Style.STRONG).draw(frame, x, y, x + name);
    x += name + GAP;
    if (count > 0) {
      frame.put(x + count - DisplayWidth.of(row.count()), y, row.count(), Style.PLAIN);
      x += count + GAP;
    }
    int end = x + room(line.width());
    Line.of(row.cause(), style).draw(frame, x, y, end);
    x += DisplayWidth.of(row.cause()) + GAP;
    if (!row.log().isEmpty() && end - x >= LEAST_LOG) {
      Line.of("\"" + row.log() + "\"", Style.DIM).draw(frame, x, y, end);
    } else if (row.repair().steps().isEmpty() && end - x >= LEAST_ADVICE) {
      Line.of(row.repair().advice(), Style.DIM).draw(frame, x, y, end);
    }
    if (!offering.contains(row)) {
      return;
    }
    int right = line.right() - help;
    right = frame.put(right, y, model.keys().key(row.help()), Style.KEY);
    frame.put(right + 1, y, line.right(), row.does(), Style.DIM);
  }
}
