package skep.shell.format;

import java.util.ArrayList;
import java.util.List;
import skep.health.DisplayWidth;
import skep.health.SafeText;

/// Columns as Docker's CLI lays them out: at least 10 wide, 3 spaces between, the last one
/// unpadded. A cell is one line whatever its text is, so that no text can forge a row.
public final class TextTable {
  private static final String RED = "\033[1;31m";
  private static final String PLAIN = "\033[0m";

  private final List<List<String>> lines = new ArrayList<>();

  /// Room that columns take beside their text.
  ///
  /// @param least width of a column, with the spaces after it
  /// @param gap spaces between two columns
  record Spacing(int least, int gap) {
    static final Spacing DOCKER = new Spacing(10, 3);

    /// For a terminal that is too narrow for Docker's.
    static final Spacing NARROW = new Spacing(0, 2);
  }

  /// A table without headers.
  public TextTable() {}

  /// @param headers in one text, with two spaces between them
  public TextTable(String headers) {
    lines.add(List.of(headers.split("  ")));
  }

  public void row(String... cells) {
    row(List.of(cells));
  }

  public void row(List<String> cells) {
    lines.add(cells);
  }

  @Override
  public String toString() {
    return render(lines);
  }

  /// For a table with headers and a cell for each of them.
  ///
  /// @param columns of the terminal; 0: not known, or none
  public String fitted(int columns) {
    return FitToWidth.render(lines, columns, false);
  }

  /// Lines of cells, each line ended by a newline; lines may have different numbers of cells.
  static String render(List<List<String>> table) {
    return render(table, Spacing.DOCKER, false);
  }

  /// @param isColoured whether cells that say what is wrong are red; the first line has the headers
  static String render(List<List<String>> table, Spacing spacing, boolean isColoured) {
    var lines = table.stream().map(cells -> cells.stream().map(SafeText::line).toList()).toList();
    var widths = widths(lines, spacing);
    var out = new StringBuilder();
    for (int line = 0; line < lines.size(); line++) {
      var cells = lines.get(line);
      for (int i = 0; i < cells.size(); i++) {
        var cell = cells.get(i);
        boolean isRed =
            isColoured && line > 0 && TroubledCells.isWrong(lines.getFirst().get(i), cell);
        out.append(isRed ? RED + cell + PLAIN : cell);
        if (i < cells.size() - 1) {
          out.repeat(' ', widths.get(i) - DisplayWidth.of(cell));
        }
      }
      out.append('\n');
    }
    return out.toString();
  }

  /// Columns that the longest line takes.
  static int width(List<List<String>> table, Spacing spacing) {
    return render(table, spacing, false).lines().mapToInt(DisplayWidth::of).max().orElse(0);
  }

  private static List<Integer> widths(List<List<String>> lines, Spacing spacing) {
    var widths = new ArrayList<Integer>();
    for (var cells : lines) {
      for (int i = 0; i < cells.size(); i++) {
        if (i == widths.size()) {
          widths.add(spacing.least());
        }
        // the last cell of a line does not push the column: nothing follows it
        if (i < cells.size() - 1) {
          widths.set(i, Math.max(widths.get(i), DisplayWidth.of(cells.get(i)) + spacing.gap()));
        }
      }
    }
    return widths;
  }

  /// Text being put together line by line.
  public static final class Lines {
    private final StringBuilder text = new StringBuilder();

    /// Adds one line, whatever text of others is in it.
    public Lines add(String line) {
      text.append(line.replace('\n', ' ')).append('\n');
      return this;
    }

    /// A line of label and value, left out when there is no value.
    public Lines given(String label, String value) {
      return value.isEmpty() ? this : add(label + value);
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }
}
