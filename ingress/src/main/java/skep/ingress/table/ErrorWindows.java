package skep.ingress.table;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A route's requests of the last minutes in consecutive windows, newest first, to tell a lasting
/// share of errors from a burst. A window closes after 20 seconds and 20 requests, or after a
/// minute.
///
/// @param windows each with the time of its first report
public record ErrorWindows(List<RouteOutcomes.Outcome> windows) {
  public static final ErrorWindows NONE = new ErrorWindows(List.of());

  private static final Duration SHORTEST = Duration.ofSeconds(20);
  private static final Duration LONGEST = Duration.ofMinutes(1);
  private static final int ENOUGH_REQUESTS = 20;

  /// Closed windows that are judged, and how many of them must be above the threshold.
  private static final int JUDGED = 4;

  private static final int BAD_WINDOWS = 3;

  public ErrorWindows {
    windows = List.copyOf(windows);
  }

  ErrorWindows with(RouteOutcomes.Outcome newest) {
    var next = new ArrayList<>(windows);
    if (next.isEmpty() || isClosed(next.getFirst(), newest.time())) {
      next.addFirst(newest);
    } else {
      next.set(0, next.getFirst().plus(newest));
    }
    return new ErrorWindows(next.subList(0, Math.min(next.size(), JUDGED + 1)));
  }

  private static boolean isClosed(RouteOutcomes.Outcome window, Instant now) {
    var length = window.requests() < ENOUGH_REQUESTS ? LONGEST : SHORTEST;
    return !now.isBefore(window.time().plus(length));
  }

  /// The sum of the judged windows from the oldest bad one on, if errors have lasted and the latest
  /// window, which began after `since`, still had them.
  Optional<RouteOutcomes.Outcome> failure(Instant since, Instant now, double thresholdPercent) {
    int open = windows.isEmpty() || isClosed(windows.getFirst(), now) ? 0 : 1;
    var judged = windows.subList(open, Math.min(windows.size(), open + JUDGED));
    var bad = judged.stream().filter(window -> window.isAbove(thresholdPercent)).toList();
    if (bad.size() < BAD_WINDOWS
        || !bad.getFirst().equals(judged.getFirst())
        || !bad.getFirst().time().isAfter(since)) {
      return Optional.empty();
    }
    return judged.subList(0, judged.indexOf(bad.getLast()) + 1).stream()
        .reduce(RouteOutcomes.Outcome::plus);
  }
}
