package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import skep.health.DisplayWidth;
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

  /// Lines for the effects of one problem.
  private static final int EFFECTS = 4;

  private final List<Trouble> rows;
  private final List<Trouble> offering;
  private final Table<Trouble> table;
  private final DashModel model;
  private final int name;
  private final int count;
  private final int help;

  private TroublePane(DashModel model, DashRows dashRows) {
    var here = model.here();
    this.model = model;
    this.table = TroubleTable.of(dashRows).as(here.lists().getFirst());
    this.rows = table.items();
    this.offering = Panes.offering(dashRows, here);
    this.name = Math.min(LONGEST_NAME, widest(Trouble::name));
    this.count = widest(Trouble::count);
    this.help = widest(this::help) + 1; // does not touch the frame
  }

  private int widest(Function<Trouble, String> text) {
    return rows.stream().mapToInt(row -> DisplayWidth.of(text.apply(row))).max().orElse(0);
  }

  /// The rows that the list needs when nothing of it is cut off.
  static int height(DashModel model, DashRows dashRows, int width) {
    var pane = new TroublePane(model, dashRows);
    return pane.rows.stream().mapToInt(row -> 1 + pane.below(row, width).size()).sum();
  }

  static void draw(Frame frame, Area area, DashModel model, DashRows dashRows) {
    var pane = new TroublePane(model, dashRows);
    if (pane.rows.isEmpty()) {
      frame.put(area.x() + MARGIN, area.y(), "no row matches", Style.DIM);
      return;
    }
    // Without room for everything, only the row with the cursor has lines below it.
    boolean hasRoom = height(model, dashRows, area.width()) <= area.height();
    int position = pane.position();
    int extra = pane.hasFocus() ? pane.below(pane.rows.get(position), area.width()).size() : 0;
    int fitting = hasRoom ? pane.rows.size() : Math.max(1, area.height() - extra);
    int first = TablePane.first(position, fitting, pane.rows.size());
    int y = area.y();
    for (int i = first; i < Math.min(pane.rows.size(), first + fitting); i++) {
      var row = pane.rows.get(i);
      var line = new Area(area.x(), y++, area.width(), 1);
      pane.row(frame, line, row);
      frame.click(line, new ClickTarget.ListRow(0, row.about().text()));
      boolean isChosen = pane.hasFocus() && i == position;
      if (isChosen) {
        frame.put(line.x(), line.y(), ">", Style.KEY);
        frame.choose(line);
      }
      for (var more : hasRoom || isChosen ? pane.below(row, area.width()) : List.<Line>of()) {
        if (y < area.bottom()) {
          more.draw(frame, area.x() + MARGIN, y++, area.right() - 1);
        }
      }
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

  /// What follows a row: its whole cause if it has the cursor and that was cut, a route's error
  /// line that did not fit beside it, and its effects.
  private List<Line> below(Trouble row, int width) {
    var lines = new ArrayList<Line>();
    boolean isChosen = hasFocus() && rows.get(position()).equals(row);
    if (isChosen && DisplayWidth.of(row.cause()) > room(width)) {
      TablePane.wrapped(row.cause(), width - MARGIN - 1)
          .forEach(text -> lines.add(Line.of(text, Style.WARN)));
    }
    if (isLogBelow(row, width)) {
      lines.add(Line.of("  \"" + row.log() + "\"", Style.DIM));
    }
    var effects = row.problem().effects();
    int shown = effects.size() > EFFECTS ? EFFECTS - 1 : effects.size();
    effects.stream()
        .limit(shown)
        .forEach(it ->
            lines.add(
                Line.of("  └ ", Style.DIM).plus(it.name() + "  ").plus(it.cause(), Style.DIM)));
    if (shown < effects.size()) {
      lines.add(Line.of("  └ and %d more effects".formatted(effects.size() - shown), Style.DIM));
    }
    return lines;
  }

  private boolean isLogBelow(Trouble row, int width) {
    return row.count().isEmpty()
        && !row.log().isEmpty()
        && DisplayWidth.of(row.cause() + row.log()) + GAP + 2 > room(width);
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
    if (!row.log().isEmpty() && !isLogBelow(row, line.width()) && end - x >= LEAST_LOG) {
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
