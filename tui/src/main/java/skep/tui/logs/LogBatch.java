package skep.tui.logs;

import java.util.List;

/// Rows that were read. They are all that the filter shows from `from` up to before `to`.
///
/// @param entries may include some outside of that range
/// @param isEnd whether the log had no later lines when it was read
/// @param failure why nothing could be read; the feed tries again
public record LogBatch(
    List<LogEntry> entries, LineId from, LineId to, boolean isEnd, String failure) {

  /// Lines of a log that is followed, and is whole from `from` on.
  public static LogBatch followed(List<LogEntry> entries, LineId from) {
    return new LogBatch(entries, from, LineId.LAST, false, "");
  }

  public static LogBatch failed(String why) {
    return new LogBatch(List.of(), LineId.LAST, LineId.LAST, false, why);
  }
}
