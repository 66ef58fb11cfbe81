package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.text.Failures;

/// Thread that changes what a node is, one thing at a time. Work on it may block.
final class NodeThread implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(NodeThread.class.getName());
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          task -> Thread.ofPlatform().name("skep-node").daemon(true).unstarted(task));

  private final Duration closeTimeout;
  private volatile boolean isClosing;

  NodeThread() {
    this(CLOSE_TIMEOUT);
  }

  /// @param closeTimeout how long {@link #close} waits for the running task
  NodeThread(Duration closeTimeout) {
    this.closeTimeout = closeTimeout;
  }

  /// Fails with {@link ControlException} for errors that the caller may see.
  <T extends @Nullable Object> CompletableFuture<T> run(Callable<T> body) {
    return CompletableFuture.supplyAsync(
        () -> {
          if (isClosing) {
            throw new ControlException(Kind.NOT_IN_SWARM, "this daemon is stopping");
          }
          try {
            return body.call();
          } catch (ControlException refusal) {
            throw refusal;
          } catch (IOException e) {
            throw new ControlException(Kind.NOT_IN_SWARM, Failures.message(e));
          } catch (Exception e) { // declared by Callable; passed on to the caller
            throw new CompletionException(e);
          }
        },
        thread);
  }

  /// Work on files that may fail.
  interface FileTask {
    void run() throws IOException;
  }

  /// Runs `body` and waits for its end; what is given meanwhile comes after it.
  void await(FileTask body) throws IOException {
    var done =
        thread.submit(() -> {
          body.run();
          return null;
        });
    try {
      done.get();
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failed -> throw failed;
        case RuntimeException bug -> throw bug;
        case null, default -> throw new IllegalStateException(e);
      }
    } catch (InterruptedException e) {
      throw Failures.interrupted("interrupted while starting");
    }
  }

  /// Does nothing when the daemon is stopping.
  void later(Runnable task) {
    try {
      thread.execute(() -> {
        if (!isClosing) {
          task.run();
        }
      });
    } catch (RejectedExecutionException stopping) {
      LOG.log(Level.DEBUG, "stopping");
    }
  }

  void later(Duration delay, Runnable task) {
    CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> later(task));
  }

  /// Waits briefly for the running task, because a manager that is interrupted while it closes
  /// leaves its port behind. Queued tasks are dropped.
  @Override
  public void close() {
    isClosing = true;
    thread.shutdown();
    if (!hasEnded()) {
      thread.shutdownNow();
      var _ = hasEnded();
    }
  }

  private boolean hasEnded() {
    try {
      return thread.awaitTermination(closeTimeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
