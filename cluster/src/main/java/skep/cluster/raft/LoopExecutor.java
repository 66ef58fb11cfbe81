package skep.cluster.raft;

import io.microraft.exception.RaftNodeFatalException;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.impl.task.LeaderBackoffResetTask;
import io.microraft.impl.task.LeaderElectionTimeoutTask;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import skep.cluster.loop.EventLoop;

/// Runs MicroRaft on the group's loop. After it is closed, nothing of MicroRaft runs any more,
/// including its timers. Loop thread only, except for {@link #execute}.
final class LoopExecutor implements RaftNodeExecutor {
  private final EventLoop loop;
  private final long tickNanos;
  private final AdaptiveTimeouts timeouts;
  private EventLoop.Timer election = () -> {};
  private boolean isInline;
  private boolean isClosed;

  LoopExecutor(EventLoop loop, Duration tick, AdaptiveTimeouts timeouts) {
    this.timeouts = timeouts;
    this.loop = loop;
    this.tickNanos = tick.toNanos();
  }

  /// Runs `work`. Tasks that MicroRaft executes meanwhile run at once instead of being queued.
  void inline(Runnable work) {
    if (isClosed) {
      return;
    }
    boolean before = isInline;
    isInline = true;
    try {
      work.run();
    } finally {
      isInline = before;
    }
  }

  void close() {
    isClosed = true;
  }

  boolean isClosed() {
    return isClosed;
  }

  @Override
  public void execute(Runnable task) {
    if (isInline) {
      task.run();
    } else {
      submit(task);
    }
  }

  @Override
  public void submit(Runnable task) {
    loop.execute(() -> run(task));
  }

  /// Delays in whole seconds are ticks, see {@link TickClock}. Delays in milliseconds are election
  /// timeouts, see {@link AdaptiveTimeouts}, except for the back-off of a request, which MicroRaft
  /// counts in quarters of a heartbeat.
  @Override
  public void schedule(Runnable task, long delay, TimeUnit unit) {
    if (task instanceof LeaderElectionTimeoutTask) {
      // The timer of an earlier round would end this one.
      election.cancel();
      var timeout = Duration.ofNanos(unit.toNanos(delay) * timeouts.nextElectionFactor());
      election = loop.schedule(timeout, () -> run(task));
      return;
    }
    boolean isTicks = unit == TimeUnit.SECONDS || task instanceof LeaderBackoffResetTask;
    long nanos = isTicks ? unit.toMillis(delay) * tickNanos / 1000 : unit.toNanos(delay);
    loop.schedule(Duration.ofNanos(nanos), () -> run(task));
  }

  private void run(Runnable task) {
    try {
      if (!isClosed) {
        task.run();
      }
    } catch (RaftNodeFatalException _) {
      // MicroRaft has logged it and terminated, so RaftGroup stops. The loop must go on for that.
    }
  }
}
