package skep.tui.logs;

import java.time.Instant;

/// Identity of a log line, and its place in the order of a log. It is the same in every request.
///
/// @param task id of the task; empty for a row that no task has written
/// @param sequence number among the task's lines with this time
public record LineId(Instant time, String task, int sequence) implements Comparable<LineId> {
  /// Before all lines.
  public static final LineId FIRST = at(Instant.EPOCH);

  /// After all lines, also those that are yet to be written.
  public static final LineId LAST = at(Instant.MAX);

  /// The place before the first line with this time.
  public static LineId at(Instant time) {
    return new LineId(time, "", Integer.MIN_VALUE);
  }

  /// The place right after this line.
  public LineId next() {
    return new LineId(time, task, sequence + 1);
  }

  public boolean isBefore(LineId other) {
    return compareTo(other) < 0;
  }

  LineId orEarlier(LineId other) {
    return isBefore(other) ? this : other;
  }

  LineId orLater(LineId other) {
    return isBefore(other) ? other : this;
  }

  @Override
  public int compareTo(LineId other) {
    int order = time.compareTo(other.time);
    order = order != 0 ? order : task.compareTo(other.task);
    return order != 0 ? order : Integer.compare(sequence, other.sequence);
  }
}
