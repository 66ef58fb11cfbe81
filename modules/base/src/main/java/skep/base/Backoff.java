package skep.base;

import java.time.Duration;

/// Exponential back-off. Pure: the caller counts the failures and adds any jitter.
public final class Backoff {
  private Backoff() {}

  /// Returns `first * 2^doublings`, at most `max`. A negative count is taken as 0.
  public static Duration delay(Duration first, Duration max, int doublings) {
    var delay = first;
    for (int i = 0; i < doublings && delay.isPositive() && delay.compareTo(max) < 0; i++) {
      delay = delay.multipliedBy(2);
    }
    return delay.compareTo(max) < 0 ? delay : max;
  }
}
