package skep.cluster.containers.saved;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.engine.TaskStreams.LogRequest;
import skep.cluster.loop.BackgroundJob;
import skep.text.Failures;

/// Copies the logs of containers into a [LogStore], and sweeps the store each minute.
///
/// The Engine sends the oldest line first, and the newest matter most. So the end of a log is saved
/// first, and more of it then replaces that, if there is time.
///
/// If saving takes too long, the container is removed anyway, and the loss is recorded.
public final class LogSaver implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(LogSaver.class.getName());

  private static final int LINES_MAX = 50_000;
  private static final int LINES_MIN = 1_000;
  private static final long CHARS_MAX = 16L << 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);

  private final LogStore store;
  private final TaskStreams streams;
  private final BackgroundJob sweeping;
  private final Semaphore longReads = new Semaphore(2, true);
  private final CountDownLatch closed = new CountDownLatch(1);

  /// By task id.
  private final Map<String, CompletableFuture<Void>> saving = new ConcurrentHashMap<>();

  public LogSaver(LogStore store, TaskStreams streams) {
    this.store = store;
    this.streams = streams;
    this.sweeping = new BackgroundJob("deleting old logs", store::sweep);
  }

  public void start() {
    Thread.ofVirtual().name("skep-log-sweep").start(this::sweepUntilClosed);
  }

  private void sweepUntilClosed() {
    try {
      do {
        sweeping.run();
      } while (!closed.await(1, TimeUnit.MINUTES));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }

  /// Saves the log of a container that has exited, once. Does not block, and never fails. The log
  /// of an attached `run` is not saved, because its caller has already received the output.
  public CompletableFuture<Void> save(TaskContainer container) {
    var done = new CompletableFuture<Void>();
    var earlier = saving.putIfAbsent(container.taskId(), done);
    if (earlier != null) {
      return earlier;
    }
    Runnable work =
        () -> {
          try {
            saveNow(container);
          } catch (IOException e) {
            LOG.log(
                Level.WARNING, "log of %s not saved: %s".formatted(container.owner().task(), e));
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          } finally {
            var _ = saving.remove(container.taskId());
            done.complete(null);
          }
        };
    Thread.ofVirtual().name("skep-log-save").start(work);
    return done;
  }

  private void saveNow(TaskContainer container) throws IOException, InterruptedException {
    var since = store.wantedSince(container.owner());
    if (container.phase() != TaskContainer.Phase.EXITED
        || container.isAttached()
        || since.isEmpty()) {
      return;
    }
    var taskId = container.taskId();
    boolean isLost = true;
    try {
      isLost = !copy(container, since.get(), LINES_MIN, deadline(SHORT_TIMEOUT));
      if (store.find(taskId).filter(SavedLog::isCut).isPresent()) {
        copyMore(container, since.get());
      }
    } catch (EngineException e) {
      // Without a container or a readable logging driver, there was no log to lose.
      isLost &= e.kind() == EngineException.Kind.UNREACHABLE;
    } finally {
      if (isLost) {
        store.lose(container.owner(), container.changedAt());
      }
    }
  }

  private void copyMore(TaskContainer container, Instant since)
      throws IOException, InterruptedException {
    long deadline = deadline(TIMEOUT);
    if (longReads.tryAcquire(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      try {
        var _ = copy(container, since, LINES_MAX, deadline);
      } finally {
        longReads.release();
      }
    }
  }

  /// @return false if the log takes too long or is too large
  private boolean copy(TaskContainer container, Instant since, int tail, long deadline)
      throws IOException, InterruptedException {
    var request =
        new LogRequest(false, Optional.of(since), Optional.empty(), Optional.of(tail), true, true);
    var opening = streams.logs(container.taskId(), request);
    try (var feed = opening.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
      var pieces = next(feed, deadline);
      if (pieces.isEmpty()) {
        return true;
      }
      try (var writer = store.create(container.owner(), container.changedAt())) {
        for (long chars = 0; !pieces.isEmpty(); pieces = next(feed, deadline)) {
          for (var piece : pieces) {
            writer.write(piece);
            chars += piece.text().length();
          }
          if (chars > CHARS_MAX) {
            return false;
          }
        }
        store.add(writer.finish(writer.lines() >= tail));
        return true;
      }
    } catch (TimeoutException _) {
      var _ = opening.thenAccept(EngineFeed::close);
      return false;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EngineException known
          ? known
          : EngineException.unreachable(Failures.message(e));
    }
  }

  /// Empty at the end of the log.
  private static List<LogPiece> next(EngineFeed<LogPiece> feed, long deadline)
      throws InterruptedException, TimeoutException {
    for (long left = deadline - System.nanoTime(); left > 0; left = deadline - System.nanoTime()) {
      var pieces = feed.next(Duration.ofNanos(left));
      if (pieces.isEmpty() || !pieces.get().isEmpty()) {
        return pieces.orElse(List.of());
      }
    }
    throw new TimeoutException();
  }

  private static long deadline(Duration timeout) {
    return System.nanoTime() + timeout.toNanos();
  }
}
