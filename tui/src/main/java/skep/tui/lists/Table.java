package skep.tui.lists;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import skep.health.NaturalOrder;
import skep.tui.cells.Style;
import skep.tui.lists.Table.Cell;

/// Rows of one kind with their columns. Cells are made on demand: most rows are not on the screen.
///
/// @param items in the order they come
/// @param ref what a row stands for
/// @param labels by which a row can be filtered
/// @param whenEmpty shown in place of the rows if there are none
/// @param footnote shown below the rows; empty: none
public record Table<T>(
    List<Column<T>> columns,
    List<T> items,
    Function<T, Ref> ref,
    Function<T, SortedMap<String, String>> labels,
    String whenEmpty,
    String footnote) {

  /// The table of a pane that has none, or of an object that is gone.
  public static final Table<Ref> NONE = of(List.of(), List.of(), ref -> ref);

  public static <T> Table<T> of(List<Column<T>> columns, List<T> items, Function<T, Ref> ref) {
    return new Table<>(
        columns,
        items,
        ref,
        _ -> Collections.unmodifiableSortedMap(new TreeMap<String, String>()),
        "nothing here",
        "");
  }

  public Table<T> labelled(Function<T, SortedMap<String, String>> labels) {
    return new Table<>(columns, items, ref, labels, whenEmpty, footnote);
  }

  public Table<T> withFootnote(String text) {
    return new Table<>(columns, items, ref, labels, whenEmpty, text);
  }

  public Table<T> whenEmpty(String text) {
    return new Table<>(columns, items, ref, labels, text, footnote);
  }

  /// The rows to show, in the order to show them.
  public Table<T> as(ListState state) {
    var shown = new ArrayList<T>();
    var test = state.filter().test();
    if (state.filter().isAll()) {
      shown.addAll(items);
    } else if (state.filter().isTroubles()) {
      items.stream().filter(this::isWrong).forEach(shown::add);
    } else {
      for (var item : items) {
        if (test.test(text(item), labels.apply(item))) {
          shown.add(item);
        }
      }
    }
    column(state.sort())
        .ifPresent(
            column -> shown.sort(state.isReverse() ? column.order().reversed() : column.order()));
    return new Table<>(columns, shown, ref, labels, whenEmpty, footnote);
  }

  public int size() {
    return items.size();
  }

  public Ref refAt(int index) {
    return ref.apply(items.get(index));
  }

  /// Where the cursor is; -1 when there are no rows.
  public int position(ListState state) {
    if (items.isEmpty()) {
      return -1;
    }
    if (state.cursor().isPresent()) {
      int guess = state.index();
      if (guess < items.size() && refAt(guess).equals(state.cursor().get())) {
        return guess;
      }
      for (int i = 0; i < items.size(); i++) {
        if (refAt(i).equals(state.cursor().get())) {
          return i;
        }
      }
    }
    return Math.min(state.index(), items.size() - 1);
  }

  /// What the cursor points at; empty when there are no rows.
  public Optional<Ref> chosen(ListState state) {
    int position = position(state);
    return position < 0 ? Optional.empty() : Optional.of(refAt(position));
  }

  public Optional<Column<T>> column(String title) {
    return columns.stream().filter(column -> column.title().equals(title)).findFirst();
  }

  public Cell cell(int row, int column) {
    return columns.get(column).cell().apply(items.get(row));
  }

  private boolean isWrong(T item) {
    return columns.stream()
        .map(column -> column.cell().apply(item).style())
        .anyMatch(style -> style == Style.BAD || style == Style.WARN);
  }

  private String text(T item) {
    var text = new StringBuilder();
    for (var column : columns) {
      text.append(column.cell().apply(item).text()).append(' ');
    }
    return text.toString();
  }

  /// The text of one column in one row.
  public record Cell(String text, Style style) {
    public static Cell of(String text) {
      return new Cell(text, Style.PLAIN);
    }

    public static Cell of(long number) {
      return new Cell(Long.toString(number), Style.PLAIN);
    }

    public static Cell dim(String text) {
      return new Cell(text, Style.DIM);
    }
  }

  /// One column of a list.
  ///
  /// @param title as shown
  /// @param width it takes at least, so that it stays where it is while rows change
  /// @param rank when the screen is too narrow, the column of the highest rank is dropped first. A
  ///   column of rank 0 is never dropped
  /// @param isWide whether it takes the room that is left
  /// @param isNumber whether it is set to the right
  /// @param order what sorting by it means
  public record Column<T>(
      String title,
      int width,
      int rank,
      boolean isWide,
      boolean isNumber,
      Function<T, Cell> cell,
      Comparator<T> order) {

    public static <T> Column<T> text(String title, int width, int rank, Function<T, Cell> cell) {
      return new Column<>(
          title,
          width,
          rank,
          false,
          false,
          cell,
          Comparator.comparing((T row) -> cell.apply(row).text(), NaturalOrder.ORDER));
    }

    /// Takes what the others leave.
    public static <T> Column<T> wide(String title, int width, int rank, Function<T, Cell> cell) {
      var text = text(title, width, rank, cell);
      return new Column<>(title, width, rank, true, false, cell, text.order());
    }

    /// Sorted by value, largest first.
    public static <T> Column<T> number(
        String title, int width, int rank, Function<T, Cell> cell, ToDoubleFunction<T> value) {
      return new Column<>(
          title, width, rank, false, true, cell, Comparator.comparingDouble(value).reversed());
    }

    /// Makes a column of whole numbers.
    public static <T> Column<T> count(
        String title, int width, int rank, ToDoubleFunction<T> value) {
      return amount(title, width, rank, value, it -> Cell.of((long) it));
    }

    /// Makes a column of measurements. A negative one is unknown, and is shown as a dash.
    public static <T> Column<T> amount(
        String title, int width, int rank, ToDoubleFunction<T> value, DoubleFunction<Cell> known) {
      DoubleFunction<Cell> cell = it -> it < 0 ? Cell.dim("-") : known.apply(it);
      return number(title, width, rank, row -> cell.apply(value.applyAsDouble(row)), value);
    }

    /// The same sorted some other way.
    public Column<T> sortedBy(Comparator<T> order) {
      return new Column<>(title, width, rank, isWide, isNumber, cell, order);
    }
  }
}
