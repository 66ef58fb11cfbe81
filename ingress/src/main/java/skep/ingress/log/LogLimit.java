package skep.ingress.log;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.logging.Filter;
import java.util.logging.LogRecord;

/// Bounds the log lines of one cause in a minute: a remote client that can cause one could fill the
/// disk with them. The next line says how many were left out. A cause is a place in the code.
final class LogLimit implements Filter {
  static final int LINES_MAX = 20;
  private static final int CAUSES_MAX = 1_000;
  private static final Duration PERIOD = Duration.ofMinutes(1);

  private record Period(Instant begin, int lines) {}

  private final SequencedMap<String, Period> periods = new LinkedHashMap<>();

  @Override
  public synchronized boolean isLoggable(LogRecord entry) {
    var cause = entry.getSourceClassName() + " " + entry.getSourceMethodName();
    var now = entry.getInstant();
    var known = Optional.ofNullable(periods.get(cause));
    var period =
        known.filter(begun -> !begun.begin().plus(PERIOD).isBefore(now)).orElse(new Period(now, 0));
    int lines = period.lines() + 1;
    periods.putLast(cause, new Period(period.begin(), lines));
    if (periods.size() > CAUSES_MAX) {
      periods.pollFirstEntry();
    }
    if (lines == 1 && known.isPresent() && known.get().lines() > LINES_MAX) {
      entry.setMessage(
          "%s (%d more lines like this were left out)"
              .formatted(entry.getMessage(), known.get().lines() - LINES_MAX));
    }
    return lines <= LINES_MAX;
  }
}
