package skep.ingress;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;

/// Finds out how often load balancers ask the health path. A provider may check from several
/// addresses, each with its own count of results, so each address is timed alone. Thread-safe.
public final class HealthCheckers {
  /// Balancers check at least once a minute. A monitor that asks less often takes no node out.
  private static final long GAP_MAX = Duration.ofSeconds(65).toNanos();

  /// Anybody can ask. The address that has been silent longest is forgotten first.
  private static final int CHECKERS_MAX = 256;

  /// Intervals are rounded up to this, so that jitter does not change the node's description.
  private static final int STEP_SECONDS = 5;

  private static final long JITTER = Duration.ofSeconds(2).toNanos();

  /// In the order of their last requests.
  private final LinkedHashMap<String, Checker> checkers = new LinkedHashMap<>();

  /// A checker of two ports has a short and a long gap in turn, so two gaps are kept.
  ///
  /// @param gap between its last two requests; -1 if unknown, like `earlierGap`
  private record Checker(long askedAt, long gap, long earlierGap) {}

  public synchronized void asked(String address, long nanos) {
    var last = checkers.get(address);
    checkers.putLast(
        address,
        last == null || nanos - last.askedAt > GAP_MAX
            ? new Checker(nanos, -1, -1)
            : new Checker(nanos, Math.max(0, nanos - last.askedAt), last.gap));
    if (checkers.size() > CHECKERS_MAX) {
      checkers.pollFirstEntry();
    }
  }

  /// The interval of the slowest address that has asked three times and still asks.
  public synchronized Optional<Integer> seconds(long nanos) {
    long step = Duration.ofSeconds(STEP_SECONDS).toNanos();
    return checkers.values().stream()
        .filter(checker -> checker.earlierGap >= 0 && nanos - checker.askedAt <= GAP_MAX)
        .map(checker -> Math.max(checker.gap, checker.earlierGap) - JITTER)
        .map(gap -> STEP_SECONDS * (int) Math.max(1, Math.ceilDiv(gap, step)))
        .max(Integer::compare);
  }
}
