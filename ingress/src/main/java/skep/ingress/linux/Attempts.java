package skep.ingress.linux;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Pending connection attempts of one loop, oldest first. All have the same timeout, so the first
/// is the next to expire. Loop thread only.
final class Attempts {
  /// No deadline.
  static final long NEVER = Long.MAX_VALUE;

  /// If a timeout is handled this late, the whole host was probably busy, and a task's response may
  /// have been delayed too.
  private static final long LATE_NANOS = 100_000_000;

  private final long timeoutNanos;
  private final LongSupplier clock;
  private @Nullable Attempt first;
  private @Nullable Attempt last;

  Attempts(long timeoutNanos, LongSupplier clock) {
    this.timeoutNanos = timeoutNanos;
    this.clock = clock;
  }

  /// The timeout begins now, which may be long after the loop's batch of events began.
  void add(Attempt attempt) {
    append(attempt, clock.getAsLong() + timeoutNanos);
  }

  private void append(Attempt attempt, long deadlineNanos) {
    attempt.deadlineNanos = deadlineNanos;
    attempt.before = last;
    if (last == null) {
      first = attempt;
    } else {
      last.after = attempt;
    }
    last = attempt;
  }

  void remove(Attempt attempt) {
    var before = attempt.before;
    var after = attempt.after;
    if (before == null) {
      first = after;
    } else {
      before.after = after;
    }
    if (after == null) {
      last = before;
    } else {
      after.before = before;
    }
    attempt.before = null;
    attempt.after = null;
  }

  long deadlineNanos() {
    return first == null ? NEVER : first.deadlineNanos;
  }

  /// Ends attempts whose time has passed; an attempt that was checked too late gets its time once
  /// more.
  void expire(long nowNanos) {
    var oldest = first;
    while (oldest != null && oldest.deadlineNanos - nowNanos <= 0) {
      if (nowNanos - oldest.deadlineNanos > LATE_NANOS && !oldest.isPostponed) {
        remove(oldest);
        oldest.isPostponed = true;
        append(oldest, nowNanos + timeoutNanos);
      } else {
        oldest.expire();
      }
      oldest = first;
    }
  }
}
