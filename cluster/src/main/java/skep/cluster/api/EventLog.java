package skep.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.manager.Store;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.HeapCost;
import skep.core.store.StoreAction;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.ModelJson;
import skep.model.StoredFile;
import skep.model.Task;
import skep.protocol.SwarmEvent;

/// Recent changes of the state, oldest first, and a stream of new ones. Written by a listener of
/// the store, with any number of readers. A reader that falls too far behind is ended; it must read
/// the objects again and continue from there.
///
/// Keeps objects instead of text: they are shared with the state, and most events are never read.
/// Thread-safe; the writer never waits for a reader.
public final class EventLog implements Store.Listener {
  private static final int KEPT_DEFAULT = 10_000;

  /// Limit of the {@link HeapCost} of kept changes. It counts four copies, of which events hold
  /// one.
  private static final long COST_MAX = 96 << 20;

  private static final int LINES_AT_ONCE = 500;

  /// @param before the object before the change; empty for a new one
  /// @param object after the change; of a removed object, its last state
  /// @param cost its share of {@link #COST_MAX}
  record Change(
      long number,
      long revision,
      Instant time,
      String action,
      Optional<ClusterObject> before,
      ClusterObject object,
      long cost) {}

  private final int kept;
  private final InstantSource clock;
  private final ArrayDeque<Change> changes = new ArrayDeque<>();
  private long nextNumber;
  private long cost;

  /// `changes` has every change after this revision.
  private long oldestRevision;

  /// When changes were last dropped; of the oldest one, the time that it had.
  private Instant oldestTime;

  private long newest;

  /// Raised when a snapshot replaced the state, so readers have missed changes.
  private long era;

  /// @param from the current state; earlier changes are unknown
  public EventLog(ClusterState from, InstantSource clock) {
    this(from, clock, KEPT_DEFAULT);
  }

  EventLog(ClusterState from, InstantSource clock, int kept) {
    this.oldestRevision = from.revision();
    this.newest = from.revision();
    this.oldestTime = clock.instant();
    this.clock = clock;
    this.kept = kept;
  }

  @Override
  public synchronized void applied(ClusterState before, ClusterState after, Batch batch) {
    newest = after.revision();
    if (batch.isEmpty()) {
      changes.clear();
      cost = 0;
      oldestRevision = after.revision();
      oldestTime = clock.instant();
      era++;
    }
    for (var action : batch.actions()) {
      add(before, after, action);
    }
    notifyAll();
  }

  /// Revision of the newest known state.
  public synchronized long newest() {
    return newest;
  }

  /// Returns when a state after `revision` is known, or after `atMost`.
  ///
  /// @param isCancelled is asked again after [#wakeWaiting]
  public synchronized void awaitNewer(long revision, Duration atMost, BooleanSupplier isCancelled)
      throws InterruptedException {
    long deadline = System.nanoTime() + atMost.toNanos();
    for (long left = atMost.toMillis();
        newest <= revision && left > 0 && !isCancelled.getAsBoolean(); ) {
      wait(left);
      left = (deadline - System.nanoTime()) / 1_000_000;
    }
  }

  public synchronized void wakeWaiting() {
    notifyAll();
  }

  /// The time before which changes are missing; empty if there are all since the swarm began.
  public synchronized Optional<Instant> start() {
    var first = changes.isEmpty() ? oldestTime : changes.getFirst().time();
    return oldestRevision == 0
        ? Optional.empty()
        : Optional.of(first.isBefore(oldestTime) ? first : oldestTime);
  }

  /// Changes after revision `since`; empty when some of them are no longer kept.
  ///
  /// @param hasBookmarks whether a line with only a revision tells the reader that it has all
  ///   changes up to there. Without it, a reader cannot tell hidden changes from missing ones
  public synchronized Optional<LineSource> since(long since, boolean hasBookmarks) {
    if (since < oldestRevision) {
      return Optional.empty();
    }
    long first = nextNumber;
    for (var change : changes) {
      if (change.revision() > since) {
        first = change.number();
        break;
      }
    }
    var reader = new Reader(first, since, Long.MAX_VALUE, Instant.MAX, EventLog::line);
    reader.bookmark = hasBookmarks ? since : Long.MAX_VALUE;
    return Optional.of(reader);
  }

  /// Kept changes written at `from` or later. For people, who prefer what is known to an error
  /// about what is missing.
  ///
  /// @param isFollowing whether to continue with new changes
  public synchronized LineSource from(Instant from, boolean isFollowing) {
    long end = isFollowing ? Long.MAX_VALUE : nextNumber;
    return new Reader(first(from), 0, end, Instant.MAX, EventLog::line);
  }

  /// Kept and new changes as Docker's events.
  public synchronized LineSource docker(DockerEvents events) {
    return new Reader(first(events.from()), 0, Long.MAX_VALUE, events.until(), events::line);
  }

  /// Number of the first kept change that was written at `from` or later.
  private long first(Instant from) {
    for (var change : changes) {
      if (!change.time().isBefore(from)) {
        return change.number();
      }
    }
    return nextNumber;
  }

  private void add(ClusterState before, ClusterState after, StoreAction action) {
    var object = after.subject(action, before);
    if (object.isEmpty() || action.kind().access() == Access.HIDDEN) {
      return;
    }
    Optional<ClusterObject> old = before.object(action.kind(), action.id()).map(o -> o);
    var what =
        switch (action) {
          case StoreAction.Put _ -> old.isPresent() ? "update" : "create";
          case StoreAction.Remove _ -> "remove";
        };
    var time = what.equals("remove") ? clock.instant() : object.get().updatedAt();
    var earlier = old.map(EventLog::withoutFileData);
    var later = withoutFileData(object.get());
    var change =
        new Change(nextNumber++, after.revision(), time, what, earlier, later, cost(later));
    changes.addLast(change);
    cost += change.cost();
    while (changes.size() > kept || (cost > COST_MAX && changes.size() > 1)) {
      var dropped = changes.removeFirst();
      cost -= dropped.cost();
      oldestRevision = dropped.revision();
      oldestTime = dropped.time();
    }
  }

  /// The object before a change is that of the change before it, so it costs nothing more. Tasks
  /// share their spec with their service, whose own changes count it.
  private static long cost(ClusterObject object) {
    return object instanceof Task task
        ? HeapCost.of(task.status()) + HeapCost.of(task.endpoint())
        : HeapCost.of(object);
  }

  /// Data that is no longer in the state must not stay in memory for thousands of events.
  private static ClusterObject withoutFileData(ClusterObject object) {
    return object instanceof StoredFile file ? file.withoutData() : object;
  }

  private static Optional<String> line(Change change) {
    var object = change.object();
    return Optional.of(
        ModelJson.write(
            new SwarmEvent(
                change.revision(),
                change.time(),
                object.kind().word(),
                object.id(),
                change.action(),
                Optional.of(object.reason()).filter(reason -> !reason.isEmpty()),
                ModelJson.write(object.redacted()))));
  }

  private final class Reader implements LineSource {
    private final long since;

    /// Number of the first change that is not read.
    private final long end;

    /// The stream ends then.
    private final Instant until;

    private final Function<Change, Optional<String>> line;
    private final long bornIn = era;
    private long position;
    private boolean closed;

    /// The revision of the last bookmark. A reader that gets none is never behind it.
    private long bookmark = Long.MAX_VALUE;

    /// @param line text of a change; empty: not sent
    Reader(
        long position,
        long since,
        long end,
        Instant until,
        Function<Change, Optional<String>> line) {
      this.position = position;
      this.since = since;
      this.end = end;
      this.until = until;
      this.line = line;
    }

    @Override
    public Optional<List<String>> next(Duration atMost) throws InterruptedException {
      var found = await(atMost);
      // Outside the lock, because writing JSON must not delay the store's listener.
      return found.map(list ->
          Stream.concat(list.stream().map(line).flatMap(Optional::stream), nextBookmark().stream())
              .toList());
    }

    private Optional<String> nextBookmark() {
      synchronized (EventLog.this) {
        if (isOver() || position < nextNumber || newest <= bookmark) {
          return Optional.empty();
        }
        bookmark = newest;
        return Optional.of("{\"bookmark\":" + bookmark + "}");
      }
    }

    private Optional<List<Change>> await(Duration atMost) throws InterruptedException {
      synchronized (EventLog.this) {
        long deadline = System.nanoTime() + Math.min(atMost.toNanos(), nanosLeft());
        while (!isOver() && position >= nextNumber) {
          long leftMs = (deadline - System.nanoTime()) / 1_000_000;
          if (leftMs <= 0 || newest > bookmark) {
            return Optional.of(List.of());
          }
          EventLog.this.wait(leftMs);
        }
        return isOver() ? Optional.empty() : Optional.of(take());
      }
    }

    private boolean isOver() {
      long oldest = nextNumber - changes.size();
      return closed
          || era != bornIn
          || position < oldest
          || position >= end
          || (position >= nextNumber && nanosLeft() == 0);
    }

    private long nanosLeft() {
      if (until.equals(Instant.MAX)) {
        return Long.MAX_VALUE;
      }
      return Math.max(0, Duration.between(clock.instant(), until).toNanos());
    }

    private List<Change> take() {
      var taken = new ArrayList<Change>();
      var waiting = changes.descendingIterator();
      // Readers are almost always close to the newest change.
      while (waiting.hasNext()) {
        var change = waiting.next();
        if (change.number() < position) {
          break;
        }
        taken.add(change);
      }
      var inOrder = taken.reversed();
      var page = inOrder.subList(0, Math.min(LINES_AT_ONCE, inOrder.size()));
      position = page.getLast().number() + 1;
      return page.stream().filter(change -> change.revision() > since).toList();
    }

    @Override
    public void close() {
      synchronized (EventLog.this) {
        closed = true;
        EventLog.this.notifyAll();
      }
    }
  }
}
