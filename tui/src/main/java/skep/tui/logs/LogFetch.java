package skep.tui.logs;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// A part of a log that is to be read; answered by one or many [LogBatch]es.
///
/// @param serial differs for all fetches, so that a late response is not mistaken
/// @param isDelayed whether to wait first, because the user may only be passing by
public record LogFetch(
    long serial, LogSubject subject, LogFilter filter, Part part, boolean isDelayed) {

  /// Which lines are wanted.
  public sealed interface Part {
    /// The pattern of the one line that is looked for; empty: a page of lines is wanted.
    default String wanted() {
      return "";
    }
  }

  /// The last lines, or all since a time, and then each new one.
  public record Follow(Optional<Instant> since) implements Part {}

  /// The lines before `edge`.
  ///
  /// @param until reaches beyond the edge, so that the context of matches is whole
  /// @param span how far back the first request goes
  public record Before(LineId edge, Instant until, Duration span, String wanted) implements Part {}

  /// The lines from `edge` on.
  ///
  /// @param since reaches beyond the edge, so that the context of matches is whole
  public record After(LineId edge, Instant since, String wanted) implements Part {}
}
