package skep.tui.logs;

import java.time.Instant;
import skep.health.SafeText;
import skep.protocol.LogLine;

/// One row of a log: a line of a task, or a note between the lines.
///
/// @param task its name; empty for a note
/// @param node its name
/// @param raw as the task wrote it
/// @param text as it is shown, without colours
public record LogEntry(LineId id, Kind kind, String task, String node, String raw, String text) {
  /// Memory that an entry takes beside its characters.
  private static final int OVERHEAD_BYTES = 400;

  /// What a row is.
  public enum Kind {
    OUT,
    ERR,
    /// A line that a filter shows only because it is near a match.
    CONTEXT,
    /// Lines are missing, or a task has failed.
    FAULT,
    NOTE,
    /// A release, a restart, or a node that is back.
    CHANGE
  }

  /// @param line of a task, with its text decoded
  public static LogEntry of(LineId id, LogLine line) {
    var raw = line.text();
    var kind = line.stream().equals(LogLine.ERR) ? Kind.ERR : Kind.OUT;
    return new LogEntry(id, kind, line.task(), line.node(), LogText.kept(raw), LogText.shown(raw));
  }

  /// Notes with the same time and text are the same row.
  public static LogEntry note(Instant time, Kind kind, String words) {
    var text = "--- " + SafeText.line(words) + " ---";
    return new LogEntry(new LineId(time, "", text.hashCode() >> 1), kind, "", "", text, text);
  }

  /// What the leader says about missing lines.
  static LogEntry note(Instant time, LogLine line) {
    var node = line.node().isEmpty() ? "" : line.node() + ": ";
    return switch (line.stream()) {
      case LogLine.GAP -> note(time, Kind.FAULT, node + line.text() + ", logs missing from here");
      case LogLine.BACK -> note(time, Kind.CHANGE, line.node() + " is back");
      case LogLine.BEGIN ->
          note(
              time,
              Kind.NOTE,
              node
                  + (line.text().isEmpty()
                      ? "saved logs begin here"
                      : line.text() + " before this"));
      default -> note(time, Kind.NOTE, node + line.text());
    };
  }

  /// Whether a task has written it.
  public boolean isWritten() {
    return !id.task().isEmpty();
  }

  LogEntry asContext() {
    return new LogEntry(id, Kind.CONTEXT, task, node, raw, text);
  }

  long bytes() {
    return OVERHEAD_BYTES + 2L * (raw.length() + text.length());
  }
}
