package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;

/// The event loop of one simulated process, from its start until it crashes or the run ends.
///
/// Made by {@link SimScheduler#process}. A process that restarts gets a new loop: whatever objects
/// of the old process still give tasks to the old loop, they never run.
public final class SimLoop implements EventLoop {
  private final SimScheduler scheduler;
  private final String name;
  private Duration wallSkew = Duration.ZERO;
  private long resumeNanos = Long.MIN_VALUE;
  private volatile boolean isAlive = true;

  /// Bugs that the loop's tasks contained; any ends the run unless the test provokes them.
  private final List<Throwable> contained = new ArrayList<>();

  private boolean isBugExpected;
  private boolean isInline;

  SimLoop(SimScheduler scheduler, String name) {
    this.scheduler = scheduler;
    this.name = name;
  }

  /// As given to {@link SimScheduler#process}; a restarted process keeps its name.
  public String name() {
    return name;
  }

  /// False once crashed.
  public boolean isAlive() {
    return isAlive;
  }

  /// Drops all pending tasks and ignores later ones. Idempotent.
  public void crash() {
    isAlive = false;
    scheduler.dropTasksOf(this);
  }

  /// Stops the process as SIGSTOP does: tasks due during the pause run, in order, at its end.
  public void pause(Duration length) {
    resumeNanos = Math.max(resumeNanos, scheduler.nanoTime() + length.toNanos());
  }

  /// Sets this process's wall clock off from the true one. `nanoTime` is not affected.
  public void skewWallClock(Duration skew) {
    wallSkew = skew;
  }

  @Override
  public Instant now() {
    return scheduler.now().plus(wallSkew);
  }

  @Override
  public long nanoTime() {
    return scheduler.nanoTime();
  }

  @Override
  public void execute(Runnable task) {
    if (isInline) {
      task.run();
    } else {
      schedule(Duration.ZERO, task);
    }
  }

  /// Runs a query with the tasks that it gives to this loop, so that it takes no event. Only for
  /// tasks that change nothing.
  <T> T inline(Supplier<T> query) {
    isInline = true;
    try {
      return query.get();
    } finally {
      isInline = false;
    }
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    return isAlive ? scheduler.add(this, delay, task) : () -> {};
  }

  @Override
  public void contained(String what, Throwable bug) {
    contained.add(bug);
    if (!isBugExpected) {
      throw new AssertionError(what, bug);
    }
  }

  /// For a test that provokes bugs: from now on those that are contained do not end the run.
  public List<Throwable> expectBugs() {
    isBugExpected = true;
    return contained;
  }

  /// When a task due now may run: now, or the end of the pause.
  long resumeNanos() {
    return resumeNanos;
  }
}
