package skep.cluster.loop;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executor;

/// A single-threaded executor with a clock. Tasks of one loop run in order and never at the same
/// time, so state owned by a loop needs no lock.
///
/// Any thread may call all methods. A task that throws is a bug and may have left the loop's state
/// inconsistent: the loop ends, and its owner restarts the component from stored data (a simulation
/// fails). A task that knows that only one input is at fault drops that input and calls {@link
/// #contained}.
public interface EventLoop extends Executor {

  /// The wall clock, for stored times; never for measuring durations.
  Instant now();

  /// A monotonic clock in nanoseconds, for deadlines.
  long nanoTime();

  /// Runs `task` once after `delay` (negative: at once), unless cancelled.
  Timer schedule(Duration delay, Runnable task);

  /// Reports a bug that affected only its input and left the loop's state consistent. Logged as
  /// ERROR, once for each cause; a simulation fails.
  ///
  /// @param what was dropped or refused
  void contained(String what, Throwable bug);

  /// A scheduled task that can be cancelled.
  interface Timer {
    /// Has no effect after the task has begun.
    void cancel();
  }
}
