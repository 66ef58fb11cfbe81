package skep.cluster.api.logs;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.api.NodeRequests;
import skep.model.ModelJson;
import skep.model.Task;
import skep.protocol.LogLine;

/// One node's part of a merged log: copies the node's response into a lane. Thread-safe.
final class NodeLog {
  static final String SAVED_MISSING = "its saved logs are missing: ";

  /// Time limit for the beginning of a response.
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private static final Duration POLL = Duration.ofSeconds(5);

  private final String nodeId;
  private final String node;
  private final Set<String> sourceIds;
  private final Function<String, Optional<Task>> taskOf;
  private final Predicate<LogLine> isWanted;
  private final TimeMerge<LogLine>.Lane lane;
  private final InstantSource clock;
  private Optional<LineSource> source = Optional.empty();
  private Optional<Instant> lastLine = Optional.empty();
  private List<String> absent = List.of();
  private boolean isDone;
  private boolean isBroken;
  private boolean isClosed;

  /// @param taskOf the task of an id, to name it
  /// @param isWanted whether a line belongs to the response
  NodeLog(
      String nodeId,
      String node,
      Set<String> sourceIds,
      Function<String, Optional<Task>> taskOf,
      Predicate<LogLine> isWanted,
      TimeMerge<LogLine>.Lane lane,
      InstantSource clock) {
    this.nodeId = nodeId;
    this.node = node;
    this.sourceIds = Set.copyOf(sourceIds);
    this.taskOf = taskOf;
    this.isWanted = isWanted;
    this.lane = lane;
    this.clock = clock;
  }

  /// @param isBack whether to report that the node answers again
  void open(NodeCalls calls, String path, SortedMap<String, String> query, boolean isBack) {
    var request = NodeRequests.get(path, query);
    var _ =
        calls
            .call(nodeId, request, LIMIT)
            .whenComplete((response, failure) ->
                Thread.ofVirtual()
                    .name("skep-node-log")
                    .start(() -> {
                      if (failure == null) {
                        copy(response, isBack);
                      } else {
                        broken(NodeRequests.reason(failure));
                      }
                    }));
  }

  private void copy(ApiResponse response, boolean isBack) {
    if (!(response.body() instanceof ApiResponse.Body.Lines(var lines))) {
      broken(ErrorBody.parse(response.status(), response.text()).message());
      return;
    }
    try (lines) {
      if (!isKept(lines)) {
        return;
      }
      if (isBack) {
        note(LogLine.BACK, "the node answers again");
      }
      for (var next = lines.next(POLL); next.isPresent(); next = lines.next(POLL)) {
        for (var line : next.get()) {
          if (!take(ModelJson.read(LogLine.class, line))) {
            return;
          }
        }
      }
      broken("the node's answer broke off");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      broken("this manager is stopping");
    } catch (IllegalArgumentException e) {
      broken("the node's answer is not understood: " + e.getMessage());
    }
  }

  private synchronized boolean isKept(LineSource lines) {
    source = Optional.of(lines);
    return !isClosed;
  }

  /// @return false at the end of the log, or when nobody reads
  private boolean take(LogLine line) throws InterruptedException {
    return switch (line.stream()) {
      case LogLine.END -> {
        synchronized (this) {
          absent = line.absent();
          isDone = true;
        }
        lane.end();
        yield false;
      }
      case LogLine.GAP -> {
        gap(line.text());
        yield true;
      }
      case LogLine.BEGIN, LogLine.NOTE ->
          !isWanted.test(line) || lane.put(line.of(nodeId, node, "", ""));
      default -> {
        synchronized (this) {
          lastLine = Optional.of(line.time());
        }
        var task = taskOf.apply(line.taskId());
        yield !isWanted.test(line)
            || lane.put(
                line.of(
                    nodeId,
                    node,
                    task.map(Task::serviceId).orElse(line.serviceId()),
                    task.map(Task::name).orElse(line.task())));
      }
    };
  }

  private void broken(String why) {
    synchronized (this) {
      if (isDone) {
        return;
      }
    }
    gap(why);
    lane.end();
    synchronized (this) {
      isBroken = true;
      isDone = true;
    }
  }

  /// A node that is asked only for saved logs may have none of them, so it leaves no gap.
  private void gap(String why) {
    if (sourceIds.isEmpty()) {
      note(LogLine.NOTE, SAVED_MISSING + why);
    } else {
      note(LogLine.GAP, why);
    }
  }

  private void note(String stream, String why) {
    try {
      lane.put(LogLine.note(clock.instant(), stream, nodeId, node, why));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  String nodeId() {
    return nodeId;
  }

  Set<String> sourceIds() {
    return sourceIds;
  }

  /// Whether the log has ended or was cut off.
  synchronized boolean isDone() {
    return isDone;
  }

  /// Whether it was cut off before its tasks' logs ended.
  synchronized boolean isBroken() {
    return isBroken;
  }

  synchronized Optional<Instant> lastLine() {
    return lastLine;
  }

  /// Tasks without a container on this node.
  synchronized List<String> absent() {
    return absent;
  }

  void close() {
    Optional<LineSource> open;
    synchronized (this) {
      isClosed = true;
      open = source;
    }
    open.ifPresent(LineSource::close);
  }
}
