package skep.base;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;

/// The time limit of one wait for a host that may be slow. Not thread-safe.
///
/// - Progress restarts the timeout. Progress is a state that this wait has not seen before, so a
///   state that only flaps does not prolong it.
/// - The time by which a pause ends late does not count, because the process had no CPU then.
/// - The wait ends after [#LONGEST] in any case.
public final class ProgressWait {
  public static final Duration LONGEST = Duration.ofMinutes(10);

  /// Well below the 100 ms period of a CPU quota, so that throttling shows as a late pause.
  private static final Duration POLL = Duration.ofMillis(20);

  private final Duration timeout;
  private final InstantSource clock;
  private final Sleeper sleeper;
  private final Instant start;
  private final Set<Object> seen = new HashSet<>();
  private Instant deadline;

  /// Lets time pass on the wait's clock.
  public interface Sleeper {
    void sleep(Duration length) throws InterruptedException;
  }

  /// @param timeout longest time without progress
  public ProgressWait(Duration timeout) {
    this(timeout, () -> Instant.EPOCH.plusNanos(System.nanoTime()), Thread::sleep);
  }

  public ProgressWait(Duration timeout, InstantSource clock, Sleeper sleeper) {
    this.timeout = timeout;
    this.clock = clock;
    this.sleeper = sleeper;
    this.start = clock.instant();
    this.deadline = start.plus(timeout);
  }

  /// Records what a check has found. The state must not contain a time or an age.
  public ProgressWait observe(Object state) {
    if (seen.add(state)) {
      deadline = clock.instant().plus(timeout);
    }
    return this;
  }

  public boolean hasTimeLeft() {
    return clock.instant().isBefore(deadline) && clock.instant().isBefore(start.plus(LONGEST));
  }

  /// Pauses briefly, for work that runs on this host. Returns false at once if the time is up.
  public boolean pause() throws InterruptedException {
    if (!hasTimeLeft()) {
      return false;
    }
    var due = clock.instant().plus(POLL);
    sleeper.sleep(POLL);
    deadline = deadline.plus(Duration.between(due, clock.instant()));
    return true;
  }

  /// Waits for the result of work that runs on this host.
  public <T> T get(Future<T> result)
      throws ExecutionException, InterruptedException, TimeoutException {
    while (!result.isDone()) {
      if (!pause()) {
        throw new TimeoutException();
      }
    }
    return result.get();
  }
}
