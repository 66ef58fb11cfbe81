package skep.cluster.api.logs;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/// Merges several ordered sources (lanes) by time. An item is returned when every open lane has a
/// later one, or after a time limit, so a slow or silent lane delays the others only briefly. Items
/// that arrive later are then out of order, but never lost.
///
/// Each lane is bounded, and its writer waits for the reader. One reader; any thread may write to a
/// lane.
public final class TimeMerge<T> implements AutoCloseable {
  private static final int LANE_ITEMS_MAX = 500;
  private static final int AT_ONCE = 500;

  private final Function<T, Instant> timeOf;
  private final ToIntFunction<T> weightOf;
  private final Duration maxDelay;
  private final List<Lane> lanes = new ArrayList<>();
  private boolean isSealed;
  private boolean isClosed;

  /// @param maxDelay longest wait for a silent lane
  /// @param weightOf how many items one counts as in the bounds
  public TimeMerge(Function<T, Instant> timeOf, ToIntFunction<T> weightOf, Duration maxDelay) {
    this.weightOf = weightOf;
    this.timeOf = timeOf;
    this.maxDelay = maxDelay;
  }

  /// Adds a lane, which is open until it is ended.
  public synchronized Lane lane() {
    var lane = new Lane();
    lanes.add(lane);
    return lane;
  }

  /// No more lanes will be added: the merge ends when all existing lanes have ended.
  public synchronized void seal() {
    isSealed = true;
    notifyAll();
  }

  /// The next items in order. An empty list if none were ready within `atMost`; an empty optional
  /// at the end.
  public synchronized Optional<List<T>> next(Duration atMost) throws InterruptedException {
    long deadline = System.nanoTime() + atMost.toNanos();
    while (!isClosed) {
      lanes.removeIf(lane -> lane.isEnded && lane.waiting.isEmpty());
      if (lanes.isEmpty() && isSealed) {
        return Optional.empty();
      }
      long now = System.nanoTime();
      var due = due(now);
      if (!due.isEmpty()) {
        notifyAll();
        return Optional.of(due);
      }
      long leftMs = (Math.min(deadline, nextDueNanos()) - now + 999_999) / 1_000_000;
      if (deadline <= now) {
        return Optional.of(List.of());
      }
      wait(Math.max(1, leftMs));
    }
    return Optional.empty();
  }

  private List<T> due(long now) {
    var due = new ArrayList<T>();
    int load = 0;
    for (var first = first(); first.isPresent(); first = first()) {
      var lane = first.get();
      if (load >= AT_ONCE || !(isComplete() || lane.isOverdue(now))) {
        break;
      }
      due.add(lane.waiting.removeFirst().item());
      int weight = weightOf.applyAsInt(due.getLast());
      lane.load -= weight;
      load += weight;
    }
    return due;
  }

  private boolean isComplete() {
    for (var lane : lanes) {
      if (!lane.isEnded && lane.waiting.isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /// The lane with the oldest next item.
  private Optional<Lane> first() {
    Optional<Lane> first = Optional.empty();
    for (var lane : lanes) {
      if (!lane.waiting.isEmpty()
          && (first.isEmpty() || lane.head().time().isBefore(first.get().head().time()))) {
        first = Optional.of(lane);
      }
    }
    return first;
  }

  private long nextDueNanos() {
    return first()
        .map(lane -> lane.head().arrivedNanos() + maxDelay.toNanos())
        .orElse(System.nanoTime() + Duration.ofMinutes(1).toNanos());
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    lanes.forEach(lane -> lane.waiting.clear());
    notifyAll();
  }

  private record Waiting<T>(T item, Instant time, long arrivedNanos) {}

  /// An ordered source.
  public final class Lane {
    private final ArrayDeque<Waiting<T>> waiting = new ArrayDeque<>();
    private int load;
    private boolean isEnded;

    private Lane() {}

    /// Blocks while too much of this lane is unread.
    ///
    /// @return false when nobody reads any more
    public boolean put(T item) throws InterruptedException {
      synchronized (TimeMerge.this) {
        while (load >= LANE_ITEMS_MAX && !isClosed && !isEnded) {
          TimeMerge.this.wait();
        }
        if (isClosed || isEnded) {
          return false;
        }
        waiting.addLast(new Waiting<>(item, timeOf.apply(item), System.nanoTime()));
        load += weightOf.applyAsInt(item);
        TimeMerge.this.notifyAll();
        return true;
      }
    }

    /// Ends the lane; items already in it are still returned.
    public void end() {
      synchronized (TimeMerge.this) {
        isEnded = true;
        TimeMerge.this.notifyAll();
      }
    }

    private Waiting<T> head() {
      return waiting.getFirst();
    }

    private boolean isOverdue(long now) {
      return now - head().arrivedNanos() >= maxDelay.toNanos();
    }
  }
}
