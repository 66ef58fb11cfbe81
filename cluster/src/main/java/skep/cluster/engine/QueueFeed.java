package skep.cluster.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToIntFunction;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams.EngineFeed;

/// An {@link EngineFeed} with a bounded queue, one writer and one reader. Thread-safe.
public final class QueueFeed<T> implements EngineFeed<T> {
  private static final int AT_ONCE = 500;

  private int limit;
  private int load;
  private final ToIntFunction<T> weightOf;
  private final Runnable onClose;
  private final ArrayDeque<T> waiting = new ArrayDeque<>();
  private Optional<EngineException> failure = Optional.empty();
  private boolean isEnded;
  private boolean isClosed;

  /// @param limit number of items that may wait to be read
  /// @param onClose stops the source; called once, when the reader closes the feed
  public QueueFeed(int limit, Runnable onClose) {
    this(limit, _ -> 1, onClose);
  }

  /// @param weightOf how many items one counts as
  public QueueFeed(int limit, ToIntFunction<T> weightOf, Runnable onClose) {
    this.limit = limit;
    this.weightOf = weightOf;
    this.onClose = onClose;
  }

  /// A line counts once for each KiB that it begins, so that long lines cannot fill the heap.
  public static int weight(String line) {
    return 1 + line.length() / 1024;
  }

  /// Blocks while the queue is full.
  ///
  /// @return false when the reader has closed the feed
  public synchronized boolean put(T item) throws InterruptedException {
    while (load >= limit && !isClosed) {
      wait();
    }
    if (isClosed) {
      return false;
    }
    waiting.addLast(item);
    load += weightOf.applyAsInt(item);
    notifyAll();
    return true;
  }

  /// Waits until {@link #put} would not block; false if it still would.
  public synchronized boolean awaitRoom(Duration atMost) throws InterruptedException {
    long deadline = System.nanoTime() + atMost.toNanos();
    while (load >= limit && !isClosed) {
      long leftMs = (deadline - System.nanoTime()) / 1_000_000;
      if (leftMs <= 0) {
        return false;
      }
      wait(leftMs);
    }
    return true;
  }

  /// Lets this many items wait from now on.
  public synchronized void setLimit(int items) {
    limit = items;
    notifyAll();
  }

  /// Like {@link #put}, but fails the reader instead of blocking when the queue is full.
  public synchronized void offer(T item) {
    if (load >= limit) {
      fail(EngineException.unreachable("the reader is too slow"));
    } else if (!isClosed && !isEnded) {
      waiting.addLast(item);
      load += weightOf.applyAsInt(item);
      notifyAll();
    }
  }

  /// Ends the feed normally.
  public synchronized void end() {
    isEnded = true;
    notifyAll();
  }

  /// Ends the feed with a failure.
  public synchronized void fail(EngineException why) {
    failure = Optional.of(why);
    end();
  }

  @Override
  public Optional<List<T>> next(Duration atMost) throws InterruptedException {
    synchronized (this) {
      long deadline = System.nanoTime() + atMost.toNanos();
      while (waiting.isEmpty() && !isEnded && !isClosed) {
        long leftMs = (deadline - System.nanoTime() + 999_999) / 1_000_000;
        if (leftMs <= 0) {
          return Optional.of(List.of());
        }
        wait(leftMs);
      }
      if (isClosed) {
        return Optional.empty();
      }
      if (waiting.isEmpty()) {
        if (failure.isPresent()) {
          throw failure.get();
        }
        return Optional.empty();
      }
      return Optional.of(taken());
    }
  }

  private List<T> taken() {
    var items = new ArrayList<T>();
    while (!waiting.isEmpty() && items.size() < AT_ONCE) {
      items.add(waiting.removeFirst());
      load -= weightOf.applyAsInt(items.getLast());
    }
    notifyAll();
    return items;
  }

  @Override
  public void close() {
    synchronized (this) {
      if (isClosed) {
        return;
      }
      isClosed = true;
      waiting.clear();
      load = 0;
      notifyAll();
    }
    onClose.run();
  }
}
