package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import skep.health.DisplayWidth;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Ellipsis;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.DashRows;
import skep.tui.lists.ListState;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.Menus;
import skep.tui.model.Pane;
import skep.tui.model.Panes;
import skep.tui.model.View;

/// A list: headings, rows, and what does not fit of the row with the cursor.
final class TablePane {
  private static final int GAP = 2;

  /// From this rank on a column is only nice to see.
  private static final int NICE = 4;

  /// Characters of a cause that are not cut for such a column.
  private static final int LONG = 56;

  /// Columns left of the first one: the mark and the cursor.
  private static final int MARGIN = 2;

  /// Rows that count for the width of a list.
  private static final int MEASURED = 60;

  private static final Pattern OLD_VALUE = Pattern.compile("(?<!\\S)\\S{8,}+ -> ");

  /// One word, possibly indented or behind a symbol.
  private static final Pattern NAME = Pattern.compile("[^\\p{L}\\p{N}]*+\\S+");

  private TablePane() {}

  /// The width at which no column that matters is left out or cut.
  static int width(Table<?> table) {
    var needed = needed(table, cells(table, 0, Math.min(table.size(), MEASURED)));
    for (int i = 0; i < needed.length; i++) {
      needed[i] = table.columns().get(i).rank() >= NICE ? 0 : needed[i];
    }
    return MARGIN + least(table, needed, LONG);
  }

  /// The rows of a list whose last column is wrapped instead of cut; 0 if they do not fit.
  static int wrappedHeight(Table<?> table, Area room) {
    var cells = cells(table, 0, table.size() > room.height() ? 0 : table.size());
    var widths = widths(table, room.width(), cells);
    int height = cells.stream().mapToInt(row -> 1 + overflow(row, widths, room).size()).sum();
    return height > room.height() ? 0 : height;
  }

  /// A last cell that is too wide moves below its row as a whole, so that no URL is broken.
  private static List<String> overflow(List<Cell> row, int[] widths, Area area) {
    boolean fits = DisplayWidth.of(row.getLast().text()) <= widths[widths.length - 1];
    return fits ? List.of() : wrapped(row.getLast().text(), area.width() - MARGIN);
  }

  static void draw(Frame frame, Area whole, DashModel model, DashRows dashRows, int index) {
    var here = model.here();
    var table = Panes.table(dashRows, here, index);
    var list = here.lists().get(index);
    var area = table.footnote().isEmpty() ? whole : whole.above(1);
    Line.of(table.footnote(), Style.DIM)
        .draw(frame, whole.x() + MARGIN, whole.bottom() - 1, whole.right());
    boolean hasFocus = here.focus() == index;
    if (table.size() == 0) {
      var text =
          list.filter().isAll() ? table.whenEmpty() : "no row matches " + list.filter().text();
      heading(frame, area, table, widths(table, area.width(), List.of()), list);
      var line = Line.of(text, Style.DIM);
      var adding = Menus.adding(model);
      if (hasFocus && list.filter().isAll() && !adding.isEmpty() && DashUpdate.isWritable(model)) {
        int verb = here.view() == View.ROUTES ? 1 : here.view() == View.INGRESS ? index : 0;
        line =
            line.plus("   " + model.keys().key(Action.Do.ACTIONS), Style.KEY)
                .plus(" " + adding.get(Math.min(verb, adding.size() - 1)).label());
      }
      line.draw(frame, area.x() + MARGIN, area.y() + 1, area.right());
      return;
    }
    // Without the focus, a list of releases shows the newest ones, wherever its cursor was left.
    boolean showsNewest = !hasFocus && table.refAt(0).kind() == Ref.Kind.REVISION;
    int position = showsNewest ? 0 : table.position(list);
    boolean isApps = here.view().panes().get(index) == Pane.APPS;
    boolean wraps = isApps && wrappedHeight(table, area.below(1)) > 0;
    var note = hasFocus && !wraps ? note(table, position, area.width()) : List.<String>of();
    // The row with the cursor stays in sight.
    note = note.subList(0, Math.clamp(area.height() - 2, 0, note.size()));
    var noteStyle = table.cell(position, table.columns().size() - 1).style();
    var rows = area.below(1).above(note.size());
    int first = first(position, rows.height(), table.size());
    int last = Math.min(table.size(), first + rows.height());
    var cells = cells(table, first, last);
    var widths = widths(table, area.width(), cells);
    shortenNames(table, cells, widths);
    heading(frame, area, table, widths, list);
    for (int row = first, y = rows.y(); row < last; row++) {
      var own = cells.get(row - first);
      var below = wraps ? overflow(own, widths, area) : List.<String>of();
      var line = new Area(area.x(), y++, area.width(), 1 + below.size());
      for (var text : below) {
        frame.put(
            area.right() - DisplayWidth.of(text) - MARGIN,
            y,
            frame.isPlain() ? "`" : "└",
            Style.DIM);
        frame.put(area.right() - DisplayWidth.of(text), y++, text, own.getLast().style());
        own.set(own.size() - 1, new Cell("", own.getLast().style()));
      }
      if (list.marks().contains(table.refAt(row))) {
        frame.put(line.x() + 1, line.y(), line.right(), "*", Style.KEY);
      }
      row(frame, line, table, own, widths, list);
      frame.click(line, new ClickTarget.ListRow(index, table.refAt(row).text()));
      if (hasFocus && row == position) {
        frame.put(line.x(), line.y(), line.right(), ">", Style.KEY);
        frame.choose(line);
      }
    }
    for (int i = 0; i < note.size(); i++) {
      frame.put(
          area.x() + MARGIN,
          area.bottom() - note.size() + i,
          area.right(),
          note.get(i),
          noteStyle == Style.BAD ? Style.WARN : noteStyle);
    }
  }

  /// The first row shown, so that the cursor is in the middle where that is possible: a list that
  /// stays put while the cursor moves would have to remember more.
  static int first(int position, int height, int size) {
    return Math.clamp((long) position - height / 2, 0, Math.max(0, size - height));
  }

  private static void heading(
      Frame frame, Area area, Table<?> table, int[] widths, ListState list) {
    int x = area.x() + MARGIN;
    for (int i = 0; i < widths.length; i++) {
      if (widths[i] == 0) {
        continue;
      }
      var column = table.columns().get(i);
      var sorted = column.title().equals(list.sort());
      var title =
          column.title() + (sorted ? (list.isReverse() != column.isNumber() ? "▼" : "▲") : "");
      int start = column.isNumber() ? x + widths[i] - DisplayWidth.of(title) : x;
      frame.put(Math.max(x, start), area.y(), area.right(), title, Style.HEADING);
      x += widths[i] + GAP;
    }
  }

  private static List<List<Cell>> cells(Table<?> table, int first, int last) {
    var rows = new ArrayList<List<Cell>>(last - first);
    for (int row = first; row < last; row++) {
      var cells = new ArrayList<Cell>(table.columns().size());
      for (int i = 0; i < table.columns().size(); i++) {
        cells.add(table.cell(row, i));
      }
      rows.add(cells);
    }
    return rows;
  }

  /// A cell of one word is a name, whose end matters as much as its beginning.
  private static void shortenNames(Table<?> table, List<List<Cell>> rows, int[] widths) {
    for (int i = 0; i < widths.length; i++) {
      int column = i;
      var texts = rows.stream().map(cells -> cells.get(column).text()).toList();
      for (var cells : rows) {
        var cell = cells.get(i);
        if (widths[i] > 0
            && (i == 0 || !table.columns().get(i).isWide())
            && DisplayWidth.of(cell.text()) > widths[i]
            && NAME.matcher(cell.text()).matches()) {
          cells.set(i, new Cell(Ellipsis.among(cell.text(), texts, widths[i]), cell.style()));
        }
      }
    }
  }

  private static void row(
      Frame frame, Area line, Table<?> table, List<Cell> cells, int[] widths, ListState list) {
    int x = line.x() + MARGIN;
    for (int i = 0; i < widths.length; i++) {
      if (widths[i] == 0) {
        continue;
      }
      var cell = cells.get(i);
      cell(frame, new Area(x, line.y(), Math.min(widths[i], line.right() - x), 1), cell, table, i);
      frame.highlight(x, line.y(), line.right(), cell.text(), list.filter().highlight());
      x += widths[i] + GAP;
    }
  }

  private static void cell(Frame frame, Area area, Cell cell, Table<?> table, int column) {
    // Of a change that does not fit, the new value matters more.
    var text =
        DisplayWidth.of(cell.text()) > area.width()
            ? OLD_VALUE.matcher(cell.text()).replaceAll("… -> ")
            : cell.text();
    int width = DisplayWidth.of(text);
    boolean isNumber = table.columns().get(column).isNumber();
    int x = isNumber && width < area.width() ? area.right() - width : area.x();
    frame.put(x, area.y(), area.right(), text, cell.style());
    if (width > area.width() && area.width() > 0) {
      frame.put(area.right() - 1, area.y(), area.right(), "…", Style.DIM);
    }
  }

  /// The widths of columns: what rows on the screen need, but less where there is no room; columns
  /// of the highest rank go first. 0: not shown.
  private static int[] widths(Table<?> table, int width, List<List<Cell>> rows) {
    var needed = needed(table, rows);
    int room = width - MARGIN;
    for (int rank = 9; rank > 0; rank--) {
      // What is only nice to see goes before a cause is cut.
      drop(table, needed, rank, room, rank >= NICE ? LONG : 0);
    }
    return fitted(table, needed, room);
  }

  private static int[] needed(Table<?> table, List<List<Cell>> rows) {
    int count = table.columns().size();
    var needed = new int[count];
    for (int i = 0; i < count; i++) {
      var column = table.columns().get(i);
      needed[i] = Math.max(column.width(), column.title().length() + (column.isWide() ? 0 : 1));
      for (var cells : rows) {
        needed[i] = Math.max(needed[i], DisplayWidth.of(cells.get(i).text()));
      }
    }
    return needed;
  }

  /// What the columns take when those that can give way do.
  ///
  /// @param text columns that the widest one keeps in any case, if it has as much to say
  private static int least(Table<?> table, int[] needed, int text) {
    int sum = 0;
    for (int i = 0; i < needed.length; i++) {
      if (needed[i] > 0) {
        var column = table.columns().get(i);
        int least = Math.max(wideLeast(column), text);
        sum += (column.isWide() ? Math.min(needed[i], least) : needed[i]) + GAP;
      }
    }
    return sum - GAP;
  }

  private static int wideLeast(Column<?> column) {
    return Math.max(column.width(), 12);
  }

  private static void drop(Table<?> table, int[] needed, int rank, int room, int text) {
    for (int i = needed.length - 1; i >= 0; i--) {
      if (table.columns().get(i).rank() == rank && least(table, needed, text) > room) {
        needed[i] = 0;
      }
    }
  }

  private static int[] fitted(Table<?> table, int[] needed, int room) {
    int taken = 0;
    int wide = -1;
    for (int i = 0; i < needed.length; i++) {
      if (needed[i] > 0) {
        taken += needed[i] + GAP;
        wide = table.columns().get(i).isWide() ? i : wide;
      }
    }
    int spare = room - (taken - GAP);
    if (wide >= 0) {
      int kept = Math.min(needed[wide], wideLeast(table.columns().get(wide)));
      int width = Math.max(kept, needed[wide] + spare);
      spare -= width - needed[wide];
      needed[wide] = width;
    }
    // The widest column gives way, which is usually that of the names.
    for (; spare < 0; spare++) {
      int widest = 0;
      for (int i = 0; i < needed.length; i++) {
        widest = needed[i] > needed[widest] ? i : widest;
      }
      needed[widest] = Math.max(1, needed[widest] - 1);
    }
    return needed;
  }

  /// The last column of the row with the cursor in full, when it does not fit: errors are never
  /// cut.
  private static List<String> note(Table<?> table, int position, int width) {
    int last = table.columns().size() - 1;
    var cell = table.cell(position, last);
    var text = cell.text();
    if (!table.columns().get(last).isWide() || text.isEmpty()) {
      return List.of();
    }
    var rows = cells(table, Math.max(0, position - 20), Math.min(table.size(), position + 20));
    var widths = widths(table, width, rows);
    boolean isError = cell.style() == Style.WARN || cell.style() == Style.BAD;
    if (widths[last] >= DisplayWidth.of(text) || (widths[last] == 0 && !isError)) {
      return List.of();
    }
    return wrapped(text, width - MARGIN);
  }

  /// Broken at spaces where there are any.
  static List<String> wrapped(String text, int width) {
    var lines = new ArrayList<String>();
    var line = new StringBuilder();
    for (var word : text.split(" ")) {
      var rest = word;
      if (DisplayWidth.of(line + " " + rest) > width && !line.isEmpty()) {
        lines.add(line.toString());
        line.setLength(0);
      }
      while (DisplayWidth.of(rest) > width) {
        var part = DisplayWidth.cut(rest, Math.max(2, width), "");
        lines.add(part);
        rest = rest.substring(part.length());
      }
      line.append(line.isEmpty() ? "" : " ").append(rest);
    }
    if (!line.isEmpty()) {
      lines.add(line.toString());
    }
    return lines;
  }
}
