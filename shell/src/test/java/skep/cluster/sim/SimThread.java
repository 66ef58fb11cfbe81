package skep.cluster.sim;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs blocking code in virtual time. The code has a thread of its own, but runs only while the
/// scheduler waits for it, so it may touch the simulated world and a seed still replays.
final class SimThread {
  private final SimScheduler world;
  private final Thread thread;
  private boolean hasTurn;
  private boolean isOver;
  private boolean isCancelled;
  private @Nullable Throwable failure;
  private @Nullable Runnable check;

  SimThread(SimScheduler world, Runnable body) {
    this.world = world;
    this.thread =
        Thread.ofVirtual()
            .uncaughtExceptionHandler((_, thrown) -> finish(thrown))
            .unstarted(() -> {
              body.run();
              finish(null);
            });
  }

  /// Runs the body until it first waits. Call it in an event.
  synchronized void start() {
    thread.start();
    resume();
  }

  /// Checks the condition that the body waits for. Call it after every event.
  void poll() {
    if (check != null) {
      check.run();
    }
  }

  /// Ends the thread of a run that is over.
  synchronized void cancel() {
    isCancelled = true;
    notifyAll();
  }

  /// False on a thread that the body has started.
  boolean isCurrent() {
    return Thread.currentThread().equals(thread);
  }

  /// Gives any thread of the body access to the world while that stands still.
  synchronized <T> T exclusively(Supplier<T> access) {
    awaitTurn();
    return access.get();
  }

  synchronized void sleep(Duration length) {
    requireCurrent();
    world.schedule(length, this::resume);
    suspend();
  }

  /// Waits until `condition` holds or `timeout` has passed.
  synchronized void await(BooleanSupplier condition, Duration timeout) {
    requireCurrent();
    if (condition.getAsBoolean()) {
      return;
    }
    var timer = world.schedule(timeout, this::resume);
    check =
        () -> {
          if (condition.getAsBoolean()) {
            check = null;
            timer.cancel();
            world.schedule(Duration.ZERO, this::resume);
          }
        };
    suspend();
  }

  private void requireCurrent() {
    if (!isCurrent()) {
      throw new AssertionError("only a command's own thread can write or wait in virtual time");
    }
    awaitTurn();
  }

  private void suspend() {
    hasTurn = false;
    notifyAll();
    awaitTurn();
  }

  private void awaitTurn() {
    waitUntil(() -> hasTurn || isCancelled);
    if (isCancelled) {
      throw new CancellationException("the run is over");
    }
  }

  private synchronized void resume() {
    check = null;
    hasTurn = true;
    notifyAll();
    waitUntil(() -> !hasTurn || isOver);
    if (failure != null) {
      throw new AssertionError("a command threw " + failure, failure);
    }
  }

  private synchronized void finish(@Nullable Throwable thrown) {
    failure = thrown;
    isOver = true;
    notifyAll();
  }

  private synchronized void waitUntil(BooleanSupplier condition) {
    try {
      while (!condition.getAsBoolean()) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }
}
