package skep.cluster.containers;

import static java.util.Comparator.comparing;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.cluster.api.ApiResponse.LineSource;
import skep.ingress.RequestLog.LoggedRequest;
import skep.ingress.RequestSource;
import skep.model.ModelJson;
import skep.model.RouteSpec.Match;
import skep.protocol.LogLine;
import skep.text.Failures;

/// This node's requests for routes: one {@link LogLine} each, then an `end` unless they are
/// followed. Those in memory are merged with the access log, which is read one block at a time.
final class RequestLogStream implements LineSource {
  private final RequestSource log;
  private final boolean isFollowing;
  private final Instant since;
  private final int tail;
  private final Match route;
  private final Queue<LoggedRequest> unsent = new PriorityQueue<>(comparing(LoggedRequest::time));
  private final Deque<Supplier<List<LoggedRequest>>> blocks = new ArrayDeque<>();
  private Predicate<LoggedRequest> isOnlySaved = _ -> false;

  /// How many requests are still to be left out before the tail begins.
  private long surplus;

  private long dropped;
  private long toldDropped;
  private long next;
  private boolean hasBegun;
  private volatile boolean isClosed;

  /// @param query `follow`, `since`, `tail`, and `route`: a host, or a host with a path
  RequestLogStream(RequestSource log, SortedMap<String, String> query) {
    this.log = log;
    this.isFollowing = "1".equals(query.get("follow"));
    this.since = Optional.ofNullable(query.get("since")).map(Instant::parse).orElse(Instant.MIN);
    this.tail = query.containsKey("tail") ? Integer.parseInt(query.get("tail")) : Integer.MAX_VALUE;
    var parts = query.getOrDefault("route", "*").toLowerCase(Locale.ROOT).split("/", 2);
    this.route = new Match(parts[0], parts.length == 1 ? "/" : "/" + parts[1]);
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    if (isClosed) {
      return Optional.empty();
    }
    var lines = new ArrayList<LogLine>();
    var until = Instant.MIN;
    try {
      if (blocks.isEmpty()) {
        readMemory(hasBegun ? atMost : Duration.ZERO, lines);
      } else {
        var saved = blocks.removeFirst().get();
        saved.stream().filter(isOnlySaved).forEach(unsent::add);
        until = saved.isEmpty() ? until : saved.getLast().time();
      }
    } catch (CompletionException | RejectedExecutionException e) {
      lines.add(note(LogLine.GAP, "its access log cannot be read: " + Failures.message(e)));
      blocks.clear();
      surplus = unsent.size() - (long) tail;
    }
    while (!unsent.isEmpty() && (blocks.isEmpty() || !unsent.element().time().isAfter(until))) {
      var each = unsent.remove();
      if (surplus-- <= 0) {
        lines.add(LogLine.of(each.time(), each.taskId(), each.request()));
      }
    }
    // A client that follows the log gets this note again whenever the number has doubled.
    if (blocks.isEmpty() && dropped >= Math.max(1, 2 * toldDropped)) {
      toldDropped = dropped;
      lines.add(note(LogLine.NOTE, "lines dropped from its access log: " + dropped));
    }
    if (blocks.isEmpty() && !isFollowing) {
      close();
      lines.add(LogLine.end(Instant.now(), List.of()));
    }
    return Optional.of(lines.stream().map(ModelJson::write).toList());
  }

  private void readMemory(Duration atMost, List<LogLine> lines) throws InterruptedException {
    var now = Instant.now();
    var unseen = log.from(next, atMost.toMillis());
    next = unseen.next();
    dropped = unseen.dropped();
    unseen.requests().stream().filter(this::isWanted).forEach(unsent::add);
    if (!hasBegun) {
      hasBegun = true;
      // A request's time identifies it. A client that follows gets later requests from memory.
      var times = new TreeSet<>(unseen.requests().stream().map(LoggedRequest::time).toList());
      var end = times.higher(now) == null ? now : times.last();
      isOnlySaved = it -> it.time().isBefore(end) && !times.contains(it.time()) && isWanted(it);
      findBlocks();
    } else if (unseen.missed() > 0) {
      lines.add(note(LogLine.GAP, unseen.missed() + " requests came faster than they were read"));
    }
  }

  /// Goes back through the access log as far as `tail` and `since` reach.
  private void findBlocks() {
    boolean isAll = since.equals(Instant.MIN) && tail == Integer.MAX_VALUE;
    surplus = unsent.size() - (long) tail;
    for (var block : log.saved().reversed()) {
      var saved = isAll ? List.<LoggedRequest>of() : block.get();
      blocks.addFirst(block);
      surplus += saved.stream().filter(isOnlySaved).count();
      var time = saved.isEmpty() ? Instant.MAX : saved.getLast().time();
      long earlier = unsent.stream().filter(it -> !it.time().isAfter(time)).count();
      if (surplus >= earlier || time.isBefore(since)) {
        break;
      }
    }
  }

  private static LogLine note(String stream, String text) {
    return LogLine.note(Instant.now(), stream, "", "", text);
  }

  private boolean isWanted(LoggedRequest logged) {
    var request = logged.request();
    // A route that restricts access matches its path regardless of letter case.
    var path = request.path().toLowerCase(Locale.ROOT);
    return !logged.time().isBefore(since) && route.has(request.host(), path);
  }

  /// A waiting reader ends at its next poll.
  @Override
  public void close() {
    isClosed = true;
  }
}
