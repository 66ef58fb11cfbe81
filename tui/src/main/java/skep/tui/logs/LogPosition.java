package skep.tui.logs;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/// Where the user is in a log, and how it is laid out.
///
/// @param cursor a line, or the place of one that is not loaded or is hidden; empty: the newest
///   line is followed
/// @param row of the screen in which the cursor is, if the page is full that way
/// @param column number of characters that are scrolled out at the left
/// @param anchor the other end of the selected range
/// @param heldAt the end of what is shown while the screen is held still
/// @param hasTimes whether times are shown because the user has gone to one
@RecordBuilder
public record LogPosition(
    Optional<LineId> cursor,
    int row,
    int column,
    Optional<LineId> anchor,
    Optional<LineId> heldAt,
    boolean isWrapped,
    boolean hasTimes)
    implements LogPositionBuilder.With {
  static final LogPosition START =
      new LogPosition(Optional.empty(), 0, 0, Optional.empty(), Optional.empty(), false, false);

  LogPosition following() {
    return START.withColumn(column).withIsWrapped(isWrapped).withHasTimes(hasTimes);
  }
}
