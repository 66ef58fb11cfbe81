package skep.cluster.sim;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.common.Pacer;

/// Runs a simulated world on a thread of its own, next to real threads such as commands and copies.
///
/// While any of them works, it holds the clock, which then runs at the speed of a real one. When
/// all of them wait, the clock skips ahead to the next event. So work that is not known here cannot
/// deadlock a test; it only sees more time pass.
public final class VirtualClock implements InstantSource, AutoCloseable {
  /// The seed decides the ids of objects. No test may depend on their order; `-Dskep.seed=N` tries
  /// another one.
  ///
  /// The start is the real time, because the code under test compares this clock with times from
  /// the system's: those of certificates, of files and of the copier. So a test with a schedule
  /// chooses one that is not due, or calls [VirtualSwarm#passToNext].
  private final SimScheduler world = new SimScheduler(Long.getLong("skep.seed", 1), Instant.now());

  private final long createdNanos = System.nanoTime();
  private final Thread thread =
      Thread.ofPlatform()
          .daemon()
          .name("skep-virtual-clock")
          .uncaughtExceptionHandler((_, failure) -> end(failure))
          .unstarted(this::runWorld);
  private final AtomicInteger holds = new AtomicInteger();
  private final Map<String, Random> randoms = new ConcurrentHashMap<>();

  /// Completes with the reason why no event runs any more.
  private final CompletableFuture<Throwable> ended = new CompletableFuture<>();

  private volatile boolean isClosed;

  /// Until [#start], the caller may run it. Afterwards only events may touch what runs in it.
  SimScheduler world() {
    return world;
  }

  /// Returns the seeded generator of this name. A daemon that restarts continues its sequence.
  public Random random(String name) {
    return randoms.computeIfAbsent(name, world::random);
  }

  void start() {
    world.onSchedule(this::wake);
    thread.start();
  }

  @Override
  public Instant instant() {
    return world.now();
  }

  private void runWorld() {
    long last = createdNanos;
    while (!isClosed) {
      long now = System.nanoTime();
      world.runFor(Duration.ofNanos(now - last));
      last = now;
      if (holds.get() == 0) {
        world.runUntil(() -> holds.get() > 0, Duration.ofSeconds(1));
        last = System.nanoTime();
      } else {
        LockSupport.parkNanos(world.nanosUntilNextEvent());
      }
    }
  }

  private void wake() {
    if (!Thread.currentThread().equals(thread)) {
      LockSupport.unpark(thread);
    }
  }

  private void end(Throwable reason) {
    ended.complete(reason);
  }

  private void release() {
    holds.decrementAndGet();
    wake();
  }

  /// Holds the clock until `work` is done.
  public void holdUntil(CompletableFuture<?> work) {
    holds.incrementAndGet();
    var _ = work.whenComplete((_, _) -> release());
  }

  /// The same port, whose unfinished futures hold the clock.
  ///
  /// @param waiting the names of the methods that do no real work, but wait for the clock or a test
  public <T> T holding(Class<T> port, T target, String... waiting) {
    var exempt = List.of(waiting);
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (_, method, arguments) -> {
              try {
                var result = method.invoke(target, arguments);
                if (result instanceof CompletableFuture<?> work
                    && !work.isDone()
                    && !exempt.contains(method.getName())) {
                  holdUntil(work);
                }
                return result;
              } catch (InvocationTargetException e) {
                throw Objects.requireNonNull(e.getCause());
              }
            }));
  }

  /// The same dialer, whose open connections hold the clock.
  DaemonDialer holding(DaemonDialer dialer) {
    return () -> {
      var connection = dialer.dial();
      var closed = new CompletableFuture<Void>();
      holdUntil(closed);
      return new StreamConnection(
          connection.in(),
          connection.out(),
          () -> {
            closed.complete(null);
            connection.close();
          });
    };
  }

  /// The time of a test or a command, which holds the clock except while it waits.
  Actor actor() {
    holds.incrementAndGet();
    return new Actor();
  }

  /// Fails if an event has failed.
  @Override
  public void close() {
    isClosed = true;
    LockSupport.unpark(thread);
    if (!ended.complete(new CancellationException("the swarm is closed"))) {
      throw new AssertionError("the swarm has failed", ended.join());
    }
  }

  final class Actor implements Pacer, AutoCloseable {
    /// How many of its threads wait. A command's main thread usually waits for the others.
    private int waiting;

    private Actor() {}

    @Override
    public Instant now() {
      return world.now();
    }

    @Override
    public void pause(Duration length) {
      runAfter(length, () -> {});
    }

    /// Returns when `event` has run in the world.
    void runAfter(Duration delay, Runnable event) {
      var done = new CompletableFuture<Void>();
      var resumed = done.whenComplete((_, _) -> resume());
      synchronized (this) {
        world.schedule(
            delay,
            () -> {
              event.run();
              done.complete(null);
            });
        suspend();
      }
      block(resumed);
    }

    void waitFor(CompletableFuture<?> result) {
      CompletableFuture<?> resumed;
      synchronized (this) {
        holds.incrementAndGet();
        suspend();
        resumed = result.whenComplete((_, _) -> resume());
        release();
      }
      block(resumed);
    }

    private void suspend() {
      if (waiting++ == 0) {
        release();
      }
    }

    private synchronized void resume() {
      if (--waiting == 0) {
        holds.incrementAndGet();
      }
    }

    private void block(CompletableFuture<?> resumed) {
      try {
        CompletableFuture.anyOf(resumed, ended).get();
      } catch (ExecutionException e) {
        throw new AssertionError(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CancellationException("interrupted");
      }
      if (ended.isDone()) {
        throw new AssertionError("the swarm has ended", ended.join());
      }
    }

    @Override
    public Watch onInterrupt(Runnable farewell) {
      return () -> {};
    }

    @Override
    public void close() {
      release();
    }
  }
}
