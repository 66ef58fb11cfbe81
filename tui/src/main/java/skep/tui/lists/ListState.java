package skep.tui.lists;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/// View settings of a list: cursor, order, filter.
///
/// @param cursor what it points at; empty: the row at `index`
/// @param index where that was last, 0-based: the cursor stays there when its row goes away
/// @param sort title of the column it is sorted by; empty: as it comes
/// @param isReverse whether the other way round
/// @param marks rows that an action is for, beside the cursor
@RecordBuilder
public record ListState(
    Optional<Ref> cursor,
    int index,
    Filter filter,
    String sort,
    boolean isReverse,
    SortedSet<Ref> marks)
    implements ListStateBuilder.With {
  public static final ListState START =
      new ListState(Optional.empty(), 0, Filter.ALL, "", false, new TreeSet<>());

  public ListState {
    index = Math.max(0, index);
    marks = Collections.unmodifiableSortedSet(new TreeSet<>(marks));
  }

  public ListState at(Ref ref, int index) {
    return withCursor(Optional.of(ref)).withIndex(index);
  }

  /// With the cursor on the first row, whatever that is.
  public ListState atTop() {
    return withCursor(Optional.empty()).withIndex(0);
  }

  /// Sorted by a column; once more turns it round.
  public ListState sortedBy(String column) {
    boolean turns = column.equals(sort) && !isReverse;
    return withSort(column).withIsReverse(turns);
  }
}
