package skep.shell.format;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import skep.health.DisplayWidth;
import skep.health.SafeText;
import skep.shell.format.TextTable.Spacing;

/// Makes a table fit a terminal: with less space between the columns, then by cutting what can be
/// looked up elsewhere. An image loses its registry and keeps its tag; the rest of an id is not
/// needed in commands. Nothing else is cut, least of all errors. If that is not enough, long texts
/// move below their rows, and columns that `--format wide` still has are left out. The details of a
/// plan go on in further lines of their column.
final class FitToWidth {
  private static final String IMAGE = "IMAGE";
  private static final String ID = "ID";
  private static final String DETAIL = "DETAIL";
  private static final List<String> CUT_FIRST = List.of(IMAGE, "PORTS", ID, "ENGINE VERSION");
  private static final Pattern LONG_ID = Pattern.compile("^(\\w{12})\\w+");
  private static final int MIN = 10;
  private static final String REPLICAS = "REPLICAS";

  private static final String INDENT = "    ";

  /// Columns that leave a table that is still too wide, in this order. Of REPLICAS only the remark
  /// in parentheses leaves.
  private static final List<String> FOLDED =
      List.of(
          "ERROR",
          "NOTE",
          "NOTES",
          "SUMMARY",
          "SUBJECT",
          "PORTS TO",
          REPLICAS,
          "DESIRED STATE",
          ID,
          "MODE",
          "CPU/RAM/DISK",
          "OS/ARCH",
          "AUTHOR",
          "OUTCOME",
          "PORTS");

  /// Those of them that are not repeated below the row.
  private static final List<String> DROPPED = List.of("DESIRED STATE", ID, "MODE");

  private FitToWidth() {}

  /// @param lines headers first
  /// @param columns of the terminal; 0: not known, everything is shown
  static String render(List<List<String>> lines, int columns, boolean isColoured) {
    if (columns == 0 || TextTable.width(lines, Spacing.DOCKER) <= columns) {
      return TextTable.render(lines, Spacing.DOCKER, isColoured);
    }
    if (lines.getFirst().getLast().equals(DETAIL)) {
      return TextTable.render(withDetailsWrapped(lines, columns), Spacing.NARROW, isColoured);
    }
    var fitted = shortened(lines, columns);
    return fits(fitted, columns)
        ? TextTable.render(fitted, Spacing.NARROW, isColoured)
        : folded(lines, columns, isColoured);
  }

  private static List<List<String>> withDetailsWrapped(List<List<String>> lines, int columns) {
    int last = lines.getFirst().size() - 1;
    var others = lines.stream().map(line -> withDetail(line, "")).toList();
    int room = Math.max(2 * MIN, columns - TextTable.width(others, Spacing.NARROW));
    var rows = new ArrayList<List<String>>();
    for (var line : lines) {
      var parts = wrapped(SafeText.line(line.get(last)), room);
      rows.add(withDetail(line, parts.isEmpty() ? "" : parts.getFirst()));
      parts.stream()
          .skip(1)
          .forEach(part -> rows.add(withDetail(Collections.nCopies(last + 1, ""), part)));
    }
    return rows;
  }

  private static List<String> withDetail(List<String> line, String detail) {
    var cells = new ArrayList<>(line);
    cells.set(cells.size() - 1, detail);
    return cells;
  }

  private static boolean fits(List<List<String>> lines, int columns) {
    return TextTable.width(lines, Spacing.NARROW) <= columns;
  }

  private static String folded(List<List<String>> lines, int columns, boolean isColoured) {
    List<List<String>> rows = lines.stream().<List<String>>map(ArrayList::new).toList();
    List<List<String>> below = lines.stream().<List<String>>map(_ -> new ArrayList<>()).toList();
    var headers = rows.getFirst();
    for (var header : FOLDED) {
      int column = headers.indexOf(header);
      // A row without a name needs its id.
      boolean isNeeded =
          header.equals(ID) && !headers.contains("NAME") && !headers.contains("HOSTNAME");
      // An image without its name says little, so only the last columns wait for that cut.
      boolean isLast = FOLDED.indexOf(header) > FOLDED.indexOf("MODE");
      if (column >= 0 && !isNeeded && !fits(isLast ? shortened(rows, columns) : rows, columns)) {
        for (int i = 0; i < rows.size(); i++) {
          var text = takeOut(rows.get(i), column, header);
          if (i > 0 && !text.isEmpty() && !text.equals("-") && !DROPPED.contains(header)) {
            below
                .get(i)
                .add(
                    header.equals(REPLICAS) ? text : header.toLowerCase(Locale.ROOT) + ": " + text);
          }
        }
      }
    }
    var table =
        TextTable.render(shortened(rows, columns), Spacing.NARROW, isColoured).lines().toList();
    var out = new StringBuilder();
    for (int i = 0; i < table.size(); i++) {
      out.append(table.get(i).stripTrailing()).append('\n');
      wrapped(SafeText.line(String.join("; ", below.get(i))), columns - INDENT.length())
          .forEach(line -> out.append(INDENT).append(line).append('\n'));
    }
    return out.toString();
  }

  /// Removes a cell, or its remark, from the row and returns it.
  private static String takeOut(List<String> row, int column, String header) {
    if (!header.equals(REPLICAS)) {
      return row.remove(column);
    }
    var cell = row.get(column);
    int remark = cell.indexOf(" (");
    if (remark < 0 || cell.endsWith(" (failing)")) {
      return "";
    }
    row.set(column, cell.substring(0, remark));
    return cell.substring(remark + 1);
  }

  /// Broken at spaces. A longer word stays whole, so that it can be copied.
  private static List<String> wrapped(String text, int width) {
    var lines = new ArrayList<String>();
    for (var word : text.isEmpty() ? List.<String>of() : List.of(text.split(" ", -1))) {
      if (lines.isEmpty() || DisplayWidth.of(lines.getLast() + " " + word) > width) {
        lines.add(word);
      } else {
        lines.add(lines.removeLast() + " " + word);
      }
    }
    return lines;
  }

  private static List<List<String>> shortened(List<List<String>> lines, int columns) {
    var fitted = lines;
    for (var header : CUT_FIRST) {
      int excess = TextTable.width(fitted, Spacing.NARROW) - columns;
      int column = lines.getFirst().indexOf(header);
      if (excess > 0 && column >= 0) {
        fitted = cut(fitted, column, excess);
      }
    }
    return fitted;
  }

  private static List<List<String>> cut(List<List<String>> lines, int column, int excess) {
    int widest = lines.stream().mapToInt(line -> DisplayWidth.of(line.get(column))).max().orElse(0);
    int limit = Math.max(MIN, widest - excess);
    var header = lines.getFirst().get(column);
    var cut = new ArrayList<List<String>>();
    for (var line : lines) {
      var cells = new ArrayList<>(line);
      var cell = line.get(column);
      cells.set(
          column,
          switch (header) {
            case IMAGE -> end(cell, limit);
            case ID -> LONG_ID.matcher(cell).replaceFirst("$1");
            default -> DisplayWidth.cut(cell, limit, "…");
          });
      cut.add(cells);
    }
    return cut;
  }

  private static String end(String text, int limit) {
    if (DisplayWidth.of(text) <= limit) {
      return text;
    }
    int start = 0;
    while (DisplayWidth.of(text.substring(start)) > limit - 1) {
      start = text.offsetByCodePoints(start, 1);
    }
    return "…" + text.substring(start);
  }
}
