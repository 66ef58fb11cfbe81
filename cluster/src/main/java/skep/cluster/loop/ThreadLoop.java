package skep.cluster.loop;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An {@link EventLoop} with a daemon thread of its own. It ends when a task throws or hangs
/// ({@link LoopWatch}).
public final class ThreadLoop implements EventLoop, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ThreadLoop.class.getName());
  private static final int CLOSE_TIMEOUT_SECONDS = 5;

  /// Time limit of one task. The longest known tasks take a second on a busy host.
  private static final Duration TASK_LIMIT = Duration.ofSeconds(20);

  /// The first tasks of a loop load classes and native libraries, which takes a slow host longer
  /// than {@link #TASK_LIMIT}. A loop that is younger than this many limits is never considered
  /// stuck.
  private static final int WARM_UP_LIMITS = 5;

  /// A task that polls or retries for this many limits is stuck too.
  private static final int TIMED_WAIT_LIMITS = 15;

  private final String name;
  private final Duration taskLimit;
  private final long createdNanos;
  private final Consumer<Throwable> onFailure;
  private final ScheduledThreadPoolExecutor executor;
  private final AtomicBoolean hasFailed = new AtomicBoolean();
  private volatile @Nullable Thread thread;

  /// Number of task starts and ends; odd while a task runs.
  private final AtomicLong turns = new AtomicLong();

  /// @param name of the thread, in thread dumps and in the log
  /// @param onFailure called once, on any thread, with the reason why the loop ended by itself; the
  ///   owner then restarts the component. Must not block
  public ThreadLoop(String name, Consumer<Throwable> onFailure) {
    this(name, TASK_LIMIT, onFailure);
  }

  /// @param taskLimit for a loop whose tasks wait for others
  public ThreadLoop(String name, Duration taskLimit, Consumer<Throwable> onFailure) {
    this(name, taskLimit, Duration.ZERO, onFailure);
  }

  /// @param age how long the loop counts as having run; tests skip the warm-up with it
  ThreadLoop(String name, Duration taskLimit, Duration age, Consumer<Throwable> onFailure) {
    this.createdNanos = System.nanoTime() - age.toNanos();
    this.name = name;
    this.taskLimit = taskLimit;
    this.onFailure = onFailure;
    this.executor = new ScheduledThreadPoolExecutor(1, this::threadFor);
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    LoopWatch.add(this);
  }

  private Thread threadFor(Runnable work) {
    var made = Thread.ofPlatform().name(name).daemon(true).unstarted(work);
    thread = made;
    return made;
  }

  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void execute(Runnable task) {
    try {
      executor.execute(guarded(task));
    } catch (RejectedExecutionException closed) {
      LOG.log(Level.DEBUG, () -> name + " has ended, a task was dropped");
    }
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    try {
      var future = executor.schedule(guarded(task), delay.toNanos(), NANOSECONDS);
      return () -> future.cancel(false);
    } catch (RejectedExecutionException closed) {
      LOG.log(Level.DEBUG, () -> name + " has ended, a timer was dropped");
      return () -> {};
    }
  }

  @Override
  public void contained(String what, Throwable bug) {
    boolean isNew = KnownCauses.add(what, bug);
    LOG.log(isNew ? Level.ERROR : Level.DEBUG, what, bug);
  }

  /// Whether the loop ended by itself.
  public boolean hasFailed() {
    return hasFailed.get();
  }

  /// Whether its thread has ended, so that its state can be taken over.
  public boolean hasEnded() {
    return executor.isTerminated();
  }

  /// Whether its thread is running, and not waiting or in the kernel.
  public boolean isComputing() {
    var running = thread;
    if (running == null || running.getState() != Thread.State.RUNNABLE) {
      return false;
    }
    var frames = running.getStackTrace();
    return frames.length > 0 && !frames[0].isNativeMethod();
  }

  /// Runs the tasks already queued, drops timers, and waits up to 5 s for the thread to end.
  @Override
  public void close() {
    executor.shutdown();
    try {
      if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, SECONDS)) {
        executor.shutdownNow();
      }
    } catch (InterruptedException e) {
      executor.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  private Runnable guarded(Runnable task) {
    return () -> {
      if (hasFailed.get()) {
        return;
      }
      turns.incrementAndGet();
      try {
        task.run();
      } catch (RuntimeException | Error bug) {
        fail(bug);
      } finally {
        turns.incrementAndGet();
      }
    };
  }

  /// Ends this loop because of a bug, here or in a component that shares its state. No further task
  /// runs, and a waiting thread is interrupted.
  public void fail(Throwable cause) {
    if (hasFailed.compareAndSet(false, true)) {
      boolean isClosing = executor.isShutdown();
      executor.shutdownNow();
      if (isClosing) {
        LOG.log(Level.DEBUG, () -> name + " failed while it was closed: " + cause);
      } else {
        onFailure.accept(cause);
      }
    }
  }

  String name() {
    return name;
  }

  Duration taskLimit() {
    return taskLimit;
  }

  /// See {@link #turns}.
  long turns() {
    return turns.get();
  }

  @Nullable Thread thread() {
    return thread;
  }

  /// Logged bugs, by exception and place. Each stack trace is logged only once.
  public static final class KnownCauses {
    private static final int KEPT_MAX = 1_000;
    private static final Set<String> KNOWN = ConcurrentHashMap.newKeySet();

    private KnownCauses() {}

    /// @param what was being done
    /// @return whether this is the first occurrence
    public static boolean add(String what, Throwable bug) {
      var frames = bug.getStackTrace();
      var key = what + bug.getClass().getName() + (frames.length == 0 ? "" : frames[0]);
      return KNOWN.size() < KEPT_MAX && KNOWN.add(key);
    }
  }

  /// Watchdog of all loops in this process, on its own thread. It ends a loop whose task exceeds
  /// its time limit, because the task is blocked or in an endless computation.
  ///
  /// It counts its own checks instead of time, because a suspended process is not stuck. A thread
  /// that waits in the kernel, usually for a disk, is left alone: interrupting it would not help,
  /// and the other loops do not depend on it. A wait with a timeout of its own, as for a program or
  /// the proxy, does not count either, so that such waits need not add up to less than the limit.
  static final class LoopWatch {
    private static final System.Logger LOG = System.getLogger(LoopWatch.class.getName());
    private static final Duration PERIOD = Duration.ofSeconds(1);
    private static final ConcurrentMap<ThreadLoop, Sample> LOOPS = new ConcurrentHashMap<>();

    static {
      Thread.ofPlatform().name("skep-watchdog").daemon(true).start(LoopWatch::watch);
    }

    private LoopWatch() {}

    /// @param turns of the loop, see {@link ThreadLoop#turns}
    /// @param times number of checks during this one task, except for `waits`
    /// @param waits number of checks that found it in a wait with a timeout
    private record Sample(long turns, int times, int waits) {}

    static void add(ThreadLoop loop) {
      LOOPS.put(loop, new Sample(0, 0, 0));
    }

    /// Checks one loop. Each check counts as a second.
    static void checkNow(ThreadLoop loop) {
      LOOPS.computeIfPresent(loop, LoopWatch::check);
    }

    private static void watch() {
      while (true) {
        LockSupport.parkNanos(PERIOD.toNanos());
        LOOPS.keySet().forEach(LoopWatch::checkNow);
        LOOPS.keySet().removeIf(loop -> loop.hasEnded() || loop.hasFailed());
      }
    }

    private static Sample check(ThreadLoop loop, Sample before) {
      long turns = loop.turns();
      boolean isAtTask = turns % 2 != 0;
      if (!isAtTask || turns != before.turns()) {
        return new Sample(turns, 0, 0);
      }
      var thread = loop.thread();
      if (thread != null
          && thread.getState() == Thread.State.TIMED_WAITING
          && before.waits() < loop.taskLimit().toSeconds() * TIMED_WAIT_LIMITS) {
        return new Sample(turns, before.times(), before.waits() + 1);
      }
      int times = before.times() + 1;
      if (times >= loop.taskLimit().toSeconds() && thread != null) {
        standsStill(loop, thread, times);
      }
      return new Sample(turns, times, before.waits());
    }

    private static void standsStill(ThreadLoop loop, Thread thread, int seconds) {
      var frames = thread.getStackTrace();
      boolean isWaiting = thread.getState() != Thread.State.RUNNABLE;
      if (isWaiting || loop.isComputing()) {
        if (System.nanoTime() - loop.createdNanos < loop.taskLimit().toNanos() * WARM_UP_LIMITS) {
          return;
        }
        var cause =
            new IllegalStateException(
                "%s is stuck: one task has run for %d s"
                    .formatted(loop.name(), loop.taskLimit().toSeconds()));
        cause.setStackTrace(frames);
        loop.fail(cause);
      } else if (seconds == loop.taskLimit().toSeconds()) {
        LOG.log(
            Level.WARNING,
            () ->
                "%s has waited %d s for the operating system, in %s: is a disk slow or gone?"
                    .formatted(loop.name(), seconds, frames[0]));
      }
    }
  }
}
