package skep.tui.live;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.StacksApi;
import skep.common.SystemApi;
import skep.common.VersionCheck;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.model.Deployment;
import skep.model.HistoryEntry;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsHistory;
import skep.text.Failures;
import skep.tui.lists.PlotRange;
import skep.tui.lists.RecordedData;
import skep.tui.lists.RecordedData.RecordQuery;
import skep.tui.model.DashEvent;

/// Reads what the managers have recorded, on a thread of its own. Responses are kept for a while,
/// so a step through time costs one small request.
final class RecordPoller implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /// The time line covers at least this, so that last night is always on it.
  private static final Duration TIMELINE = Duration.ofDays(2);

  /// The minute of this long ago has ended, and its numbers have reached the managers.
  private static final Duration DELIVERED = Duration.ofSeconds(80);

  private static final Duration REVISIONS_KEPT = Duration.ofMinutes(10);
  private static final Duration RUNNING_RELEASE_KEPT = Duration.ofSeconds(2);
  private static final int CHANGES_MAX = 1000;
  private static final int STACKS_MAX = 100;

  private final ApiClient client;
  private final Consumer<DashEvent> sink;
  private final Semaphore wake = new Semaphore(0);
  private final AtomicBoolean isStale = new AtomicBoolean();
  private final Thread thread =
      Thread.ofPlatform().daemon(true).name("dash-record").unstarted(this::poll);
  private volatile RecordQuery wanted = RecordedData.NOTHING.query();

  // On the thread only.
  private final ResponseCache<StatsHistory> histories = new ResponseCache<>();
  private final ResponseCache<List<Incident>> incidents = new ResponseCache<>();
  private final ResponseCache<List<HistoryEntry>> changes = new ResponseCache<>();
  private final Map<String, Releases> releases = new TreeMap<>();

  /// A stack's last known releases, which stay on the screen until newer ones have been read.
  ///
  /// @param version the stack's number in the query for which they were read
  private record Releases(long version, Instant due, List<RevisionInfo> all) {}

  RecordPoller(ApiClient client, Consumer<DashEvent> sink) {
    this.client = client.withTimeout(TIMEOUT);
    this.sink = sink;
  }

  /// Begins to read, unless it has begun already.
  void start() {
    if (thread.getState() == Thread.State.NEW) {
      thread.start();
    }
  }

  void want(RecordQuery query) {
    if (!query.equals(wanted)) {
      wanted = query;
      wake.release();
    }
  }

  /// Reads everything again.
  void refresh() {
    isStale.set(true);
    wake.release();
  }

  @Override
  public void close() {
    thread.interrupt();
  }

  private void poll() {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        if (isStale.getAndSet(false)) {
          List.of(histories, incidents, changes).forEach(ResponseCache::clear);
          releases.replaceAll((_, it) -> new Releases(it.version(), Instant.EPOCH, it.all()));
        }
        var query = wanted;
        sink.accept(new DashEvent.RecordRead(read(query, Instant.now())));
        if (!readRevisions(query)) {
          boolean isRunning = releases.values().stream().anyMatch(it -> isRunning(it.all()));
          var pause = isRunning ? RUNNING_RELEASE_KEPT : INTERVAL;
          var _ = wake.tryAcquire(pause.toMillis(), TimeUnit.MILLISECONDS);
        }
        wake.drainPermits();
      }
    } catch (InterruptedException _) {
      // the dashboard has ended
    }
  }

  private RecordedData read(RecordQuery query, Instant now) {
    var range = query.range();
    // Long ranges cost the manager more, and change less.
    var kept = range.length().dividedBy(range == PlotRange.HOUR ? 240 : 720);
    var end = query.at().flatMap(at -> PlotRange.windowEnd(range.length(), at, now));
    var span = range.length().compareTo(TIMELINE) > 0 ? range.length() : TIMELINE;
    var spanEnd = query.at().flatMap(at -> PlotRange.windowEnd(span, at, now));
    var since = spanEnd.orElse(now).minus(span);
    var found = new ArrayList<StatsHistory>();
    Optional<PastMinute> minute = Optional.empty();
    List<Incident> listed = List.of();
    var gap = "";

    try {
      var until = end.orElse(now);
      var from = until.minus(range.length());
      found.add(
          histories.get(
              List.of(range, end, query.subject()),
              kept,
              () -> SystemApi.stats(query.subject(), from, until, range.points()).from(client)));
      histories.peek(List.of(range, end, "")).ifPresent(found::add);
      var at = query.at().orElse(now.minus(DELIVERED));
      minute = Optional.of(SystemApi.minute(at).from(client));
      listed =
          incidents.get(
              List.of(span, spanEnd),
              span.dividedBy(2880),
              () -> SystemApi.incidents(since, Optional.of(spanEnd.orElse(now))).from(client));
    } catch (ApiException e) {
      gap = "cannot be read now: " + VersionCheck.reason(e);
    } catch (UnreachableException | IllegalArgumentException e) {
      gap = "cannot be read now: " + Failures.message(e);
    }
    var entries =
        changes.get(
            List.of(span, spanEnd, query.stacks()),
            INTERVAL,
            () ->
                orNone(() ->
                    SystemApi.changes("", Optional.of(since), CHANGES_MAX).from(client).entries()));
    releases.keySet().retainAll(query.stacks().keySet());
    var revisions = new TreeMap<String, List<RevisionInfo>>();
    releases.forEach((stack, known) -> revisions.put(stack, known.all()));
    return new RecordedData(query, found, minute, listed, entries, revisions, gap);
  }

  /// They take a request for each stack, so nothing waits for them. Returns whether any was read.
  private boolean readRevisions(RecordQuery query) {
    boolean isRead = false;
    for (var stack : query.stacks().entrySet().stream().limit(STACKS_MAX).toList()) {
      var known = releases.getOrDefault(stack.getKey(), new Releases(0, Instant.EPOCH, List.of()));
      boolean isDue = known.version() != stack.getValue() || known.due().isBefore(Instant.now());
      if (wanted.equals(query) && isDue) {
        var read = orNone(() -> StacksApi.revisions(stack.getKey()).from(client));
        boolean isLost = read.isEmpty() && !known.all().isEmpty();
        var due = Instant.now().plus(isLost ? INTERVAL : keptFor(read));
        releases.put(
            stack.getKey(), new Releases(stack.getValue(), due, isLost ? known.all() : read));
        isRead = true;
      }
    }
    return isRead;
  }

  /// A verdict changes no spec, and so not the stack's number.
  static Duration keptFor(List<RevisionInfo> revisions) {
    if (revisions.isEmpty()) {
      return Duration.ofMinutes(1);
    }
    if (isRunning(revisions)) {
      return RUNNING_RELEASE_KEPT;
    }
    return RevisionInfo.lastJudged(revisions).hasSucceeded()
        ? REVISIONS_KEPT
        : INTERVAL.dividedBy(2);
  }

  private static boolean isRunning(List<RevisionInfo> revisions) {
    return revisions.stream()
        .flatMap(it -> it.deployment().stream())
        .anyMatch(Deployment::isRunning);
  }

  /// Changes and revisions only add marks and names, and some users may read neither.
  private static <T> List<T> orNone(Supplier<List<T>> request) {
    try {
      return request.get();
    } catch (ApiException | UnreachableException | IllegalArgumentException _) {
      return List.of();
    }
  }

  /// Responses by the parameters of their requests.
  private static final class ResponseCache<T> {
    private record Kept<T>(T response, Instant until) {}

    private final Map<List<?>, Kept<T>> kept = new HashMap<>();

    T get(List<?> key, Duration keptFor, Supplier<T> request) {
      return peek(key).filter(_ -> isFresh(key)).orElseGet(() -> put(key, keptFor, request.get()));
    }

    /// Also one that is due to be read again.
    Optional<T> peek(List<?> key) {
      return Optional.ofNullable(kept.get(key)).map(Kept::response);
    }

    boolean isFresh(List<?> key) {
      var one = kept.get(key);
      return one != null && Instant.now().isBefore(one.until());
    }

    T put(List<?> key, Duration keptFor, T response) {
      var now = Instant.now();
      kept.values().removeIf(one -> one.until().plusSeconds(60).isBefore(now));
      kept.put(key, new Kept<>(response, now.plus(keptFor)));
      return response;
    }

    void clear() {
      kept.clear();
    }
  }
}
