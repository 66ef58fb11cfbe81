package skep.tui.logs;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.TreePMap;

/// The part of a log that is in memory. It has all lines from `from` up to before `to`, so there is
/// no hole in it but those that its notes name.
///
/// @param to [LineId#LAST] while new lines are added
/// @param bytes about what its lines take in memory
public record LogWindow(TreePMap<LineId, LogEntry> lines, LineId from, LineId to, long bytes) {
  public static final int LINES = 10_000;
  static final long BYTES = 16 << 20;

  /// This many lines on each side of the cursor stay, whatever their size.
  static final int NEAR = 150;

  /// Before the first response.
  static final LogWindow UNKNOWN = empty(LineId.LAST, LineId.LAST);

  static LogWindow empty(LineId from, LineId to) {
    return new LogWindow(TreePMap.empty(), from, to, 0);
  }

  public boolean isKnown() {
    return !from.equals(LineId.LAST);
  }

  public boolean isAtStart() {
    return from.equals(LineId.FIRST);
  }

  public boolean isAtEnd() {
    return to.equals(LineId.LAST);
  }

  public boolean covers(LineId id) {
    return !id.isBefore(from) && id.isBefore(to);
  }

  int countBefore(LineId id) {
    return lines.headMap(id, false).size();
  }

  /// The same lines, in a range that includes the given one.
  LogWindow widened(LineId start, LineId end) {
    return new LogWindow(lines, from.orEarlier(start), to.orLater(end), bytes);
  }

  /// With those of the entries that are new and in its range. A window that is too large then loses
  /// the lines that are farthest from `focus`.
  LogWindow plus(List<LogEntry> entries, LineId focus) {
    var kept = lines;
    long size = bytes;
    for (var entry : entries) {
      if (covers(entry.id()) && !kept.containsKey(entry.id())) {
        kept = kept.plus(entry.id(), entry);
        size += entry.bytes();
      }
    }
    long whole = size;
    var start = from;
    var end = to;
    int above = kept.headMap(focus, false).size();
    int below = kept.size() - above;
    var oldest = kept.values().iterator();
    var newest = kept.descendingMap().values().iterator();
    while ((above + below > LINES || size > BYTES) && Math.max(above, below) > NEAR) {
      var dropped = above >= below ? oldest.next() : newest.next();
      size -= dropped.bytes();
      if (above >= below) {
        start = dropped.id().next();
        above--;
      } else {
        end = dropped.id();
        below--;
      }
    }
    return new LogWindow(
        size == whole ? kept : kept.subMap(start, true, end, false), start, end, size);
  }

  /// The lines that a filter shows.
  LogWindow filtered(LogFilter filter) {
    var shown = new ArrayList<LogEntry>();
    lines.values().forEach(filter.before(shown::add));
    return empty(from, to).plus(shown, from);
  }

  /// The time of the line that is `count` lines inside one of the edges, or else of the farthest.
  Instant inside(boolean isAtTop, int count) {
    var ids = (isAtTop ? lines : lines.descendingMap()).keySet().iterator();
    var id = isAtTop ? from : to;
    for (int i = 0; i < count && ids.hasNext(); i++) {
      id = ids.next();
    }
    return id.time();
  }
}
