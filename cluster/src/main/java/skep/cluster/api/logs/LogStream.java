package skep.cluster.api.logs;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.cluster.api.ApiResponse.LineSource;
import skep.cluster.api.LogQuery;
import skep.cluster.api.LogSelector;
import skep.cluster.api.ManagerAccess;
import skep.cluster.engine.QueueFeed;
import skep.core.access.Caller;
import skep.core.access.RunOutput;
import skep.core.store.ClusterState;
import skep.health.NodeHealth;
import skep.model.Cluster;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.protocol.LogLine;

/// Merged logs of several tasks or nodes, read from the nodes and ordered by time. A node that does
/// not answer leaves a gap, which is reported. While following, such a node is asked again from the
/// last line on, and new sources are added.
///
/// Saved logs are requested once, from all nodes.
///
/// Lines are ordered by their nodes' clocks.
final class LogStream implements LineSource {
  /// Longest wait for a node that sends nothing.
  private static final Duration MERGE_DELAY = Duration.ofSeconds(3);

  /// The same while following; a line is delayed by at most this.
  private static final Duration FOLLOW_MERGE_DELAY = Duration.ofMillis(300);

  /// A node that began to save within this time after it joined has lost nothing.
  private static final Duration JOIN_TIME = Duration.ofMinutes(1);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final ManagerAccess manager;
  private final InstantSource clock;
  private final LogQuery query;
  private final Caller caller;
  private final Function<ClusterState, Optional<List<LogSource>>> sources;
  private final Predicate<ClusterState> awaitsSources;
  private final TimeMerge<LogLine> merge;
  private final List<NodeLog> logs = new ArrayList<>();
  private final TreeSet<String> covered = new TreeSet<>();

  /// Nodes with a gap, by id, with the time of the last line before it.
  private final TreeMap<String, Optional<Instant>> gaps = new TreeMap<>();

  /// The followed tasks as they were at the last poll, by id.
  private final TreeMap<String, Task> followed = new TreeMap<>();

  /// Caches whether a task's log is hidden from the caller, by task id.
  private final Map<String, Boolean> hidden = new ConcurrentHashMap<>();

  private long polledNanos;
  private boolean hasPolled;
  private boolean isSealed;
  private boolean isEndSent;
  private volatile boolean isClosed;

  /// @param sources the logs to read; empty when there will be no more
  /// @param awaitsSources whether more may come although all present ones are complete
  LogStream(
      ManagerAccess manager,
      InstantSource clock,
      LogQuery query,
      Caller caller,
      Function<ClusterState, Optional<List<LogSource>>> sources,
      Predicate<ClusterState> awaitsSources) {
    this.awaitsSources = awaitsSources;
    this.manager = manager;
    this.clock = clock;
    this.query = query;
    this.caller = caller;
    this.sources = sources;
    var delay = query.saved().isPresent() ? LogQuery.SEARCH_MERGE_DELAY : MERGE_DELAY;
    this.merge =
        new TimeMerge<>(
            LogLine::time,
            line -> QueueFeed.weight(line.text()),
            query.isFollowing() ? FOLLOW_MERGE_DELAY : delay);
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    long deadline = System.nanoTime() + atMost.toNanos();
    while (true) {
      pollTasks();
      var left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
      var lines = merge.next(left.compareTo(POLL_INTERVAL) < 0 ? left : POLL_INTERVAL);
      if (lines.isEmpty()) {
        return end();
      }
      if (!lines.get().isEmpty() || left.isZero()) {
        return lines.map(list -> list.stream().map(query::shown).map(ModelJson::write).toList());
      }
    }
  }

  /// Tells the reader that the log is complete, not cut off.
  private Optional<List<String>> end() {
    boolean wasSent = isEndSent;
    isEndSent = true;
    return wasSent || isClosed
        ? Optional.empty()
        : Optional.of(List.of(ModelJson.write(LogLine.end(clock.instant(), List.of()))));
  }

  private synchronized void pollTasks() throws InterruptedException {
    long now = System.nanoTime();
    if (hasPolled && now - polledNanos < POLL_INTERVAL.toNanos()) {
      return;
    }
    boolean isFirst = !hasPolled;
    polledNanos = now;
    var state = manager.state();
    settle(state);
    var wanted = sources.apply(state);
    if (isFirst || query.isFollowing()) {
      open(state, wanted.orElse(List.of()), query.saved().filter(_ -> isFirst));
    }
    if (query.isFollowing()) {
      followRestarts(state, wanted.orElse(List.of()));
    }
    hasPolled = true;
    if (!isSealed && (!query.isFollowing() || (!awaitsSources.test(state) && isOver(wanted)))) {
      isSealed = true;
      merge.seal();
    }
  }

  /// A container's log ends with its stop, so it is requested again from each later start on.
  private void followRestarts(ClusterState state, List<LogSource> wanted)
      throws InterruptedException {
    var earlier = new TreeMap<>(followed);
    followed.clear();
    for (var source : wanted) {
      if (source.task().isEmpty()) {
        continue;
      }
      var task = source.task().get();
      var before = earlier.getOrDefault(task.id(), task);
      followed.put(task.id(), task);
      var stoppedAt = before.status().manual().since();
      // A short run may begin and end between two polls.
      boolean hasRun = before.isStopped() && task.status().manual().since().isAfter(stoppedAt);
      if (hasRun || (pid(task) > 0 && pid(before) > 0 && pid(before) != pid(task))) {
        var from = pid(task) > 0 ? task.status().manual().since() : stoppedAt.plusNanos(1);
        var since = Map.of("since", from.toString());
        open(
            state,
            source.nodeId(),
            new TreeMap<>(Map.of(source.id(), source)),
            new TreeMap<>(since));
      }
    }
  }

  /// 0 unless the task's container runs.
  private static int pid(Task task) {
    return task.isStopped()
        ? 0
        : task.status().containerStatus().map(ContainerStatus::pid).orElse(0);
  }

  /// Whether no more lines can come: the service was removed, or the only task has ended.
  private boolean isOver(Optional<List<LogSource>> wanted) {
    return wanted.isEmpty()
        || wanted.get().stream()
            .allMatch(source -> source.isComplete() && covered.contains(source.id()));
  }

  /// Handles logs that ended or were cut off, and disconnects from removed nodes.
  private void settle(ClusterState state) {
    for (var log : logs) {
      if (isDown(state, log.nodeId())) {
        log.close();
      }
    }
    var ended = logs.stream().filter(NodeLog::isDone).toList();
    logs.removeAll(ended);
    for (var log : ended) {
      if (log.isBroken() && !log.sourceIds().isEmpty()) {
        gaps.put(log.nodeId(), log.lastLine().or(() -> Optional.of(clock.instant())));
        covered.removeAll(log.sourceIds());
      } else {
        log.absent().stream()
            .filter(id -> state.task(id).filter(LogStream::mayStillStart).isPresent())
            .forEach(covered::remove);
      }
    }
  }

  private static boolean mayStillStart(Task task) {
    return task.state().compareTo(TaskState.RUNNING) < 0;
  }

  private void open(ClusterState state, List<LogSource> wanted, Optional<LogSelector> saved)
      throws InterruptedException {
    var byNode = new TreeMap<String, SortedMap<String, LogSource>>();
    for (var source : wanted) {
      if (source.hasBegun() && !covered.contains(source.id())) {
        byNode.computeIfAbsent(source.nodeId(), _ -> new TreeMap<>()).put(source.id(), source);
      }
    }
    var keepers = saved.isPresent() ? keepers(state, byNode.keySet()) : List.<String>of();
    keepers.forEach(id -> byNode.putIfAbsent(id, new TreeMap<>()));
    for (var each : byNode.entrySet()) {
      var more = new TreeMap<String, String>();
      if (keepers.contains(each.getKey())) {
        more.putAll(saved.orElseThrow().query());
        // These may start before the node answers, and are requested when they have.
        var later =
            wanted.stream().filter(its -> !its.hasBegun() && its.nodeId().equals(each.getKey()));
        more.put("later", later.map(LogSource::id).collect(Collectors.joining(",")));
      }
      open(state, each.getKey(), each.getValue(), more);
    }
  }

  /// The ids of the nodes to ask for saved logs. Reports the others, and where the record begins.
  ///
  /// @param withTasks ids of nodes that get a gap if they are down
  private List<String> keepers(ClusterState state, Set<String> withTasks)
      throws InterruptedException {
    var keepers = new ArrayList<String>();
    var founded = state.cluster().map(Cluster::createdAt).orElse(Instant.EPOCH);
    report(LogLine.note(founded, LogLine.BEGIN, "", "", ""));
    for (var node : state.nodes().values()) {
      var obstacle = SavedLogEndpoints.obstacle(node);
      if (obstacle.isEmpty()) {
        keepers.add(node.id());
      } else if (!isDown(state, node.id()) || !withTasks.contains(node.id())) {
        report(
            LogLine.note(
                clock.instant(),
                LogLine.NOTE,
                node.id(),
                node.name(),
                NodeLog.SAVED_MISSING + obstacle.get()));
      }
    }
    return keepers;
  }

  private void report(LogLine note) throws InterruptedException {
    var lane = merge.lane();
    lane.put(note);
    lane.end();
  }

  /// @param more parameters for the node
  private void open(
      ClusterState state,
      String nodeId,
      SortedMap<String, LogSource> of,
      SortedMap<String, String> more)
      throws InterruptedException {
    var node = state.node(nodeId);
    var name = node.map(Node::hostname).orElse(nodeId);
    boolean hasGap = gaps.containsKey(nodeId);
    var known = gaps.getOrDefault(nodeId, Optional.empty());
    if (node.isEmpty() || isReplaced(state, node.get())) {
      covered.addAll(of.keySet());
      var why = node.isEmpty() ? "it was removed from the swarm" : "its host has joined again";
      report(
          LogLine.note(
              clock.instant(), LogLine.NOTE, nodeId, name, "earlier logs are gone: " + why));
      return;
    } else if (isDown(state, nodeId)) {
      if (!hasGap) {
        gaps.put(nodeId, Optional.empty());
        var why = "the node is down: " + NodeHealth.cause(node.get().status().message());
        report(LogLine.note(clock.instant(), LogLine.GAP, nodeId, name, why));
      }
      return;
    }
    var lane = merge.lane();
    if (hasGap) {
      gaps.remove(nodeId);
    }
    covered.addAll(of.keySet());
    var from = known.map(time -> time.plusNanos(1));
    var joined = node.map(Node::createdAt).orElse(Instant.EPOCH).plus(JOIN_TIME);
    var log =
        new NodeLog(
            nodeId,
            name,
            of.keySet(),
            task -> task(of, task),
            line -> isWanted(line, joined) && (of.containsKey(line.taskId()) || !isHidden(line)),
            lane,
            clock);
    logs.add(log);
    var parameters = query.of(of.keySet(), from);
    parameters.putAll(more);
    if (hasPolled && !hasGap) {
      // These began while the log was followed, so all their lines are new.
      parameters.remove("tail");
    }
    log.open(manager.nodeCalls(), query.path(), parameters, hasGap);
  }

  private static boolean isWanted(LogLine line, Instant joined) {
    return line.isWritten() || !line.text().isEmpty() || line.time().isAfter(joined);
  }

  /// Returns whether the caller may not read `line`. The leader has to check this, because nodes
  /// select saved logs only by stack, and earlier versions also saved the logs of attached runs.
  private boolean isHidden(LogLine line) {
    var user = caller.limited();
    return user.isPresent()
        && line.isWritten()
        && hidden.computeIfAbsent(
            line.taskId(),
            _ -> RunOutput.isHidden(user.get(), manager.state(), line.serviceId(), line.task()));
  }

  private Optional<Task> task(SortedMap<String, LogSource> of, String id) {
    return Optional.ofNullable(of.get(id))
        .flatMap(LogSource::task)
        .or(() -> manager.state().task(id));
  }

  /// A host that has joined again leaves a node behind that stays down.
  private static boolean isReplaced(ClusterState state, Node node) {
    return isDown(state, node.id())
        && state.nodes().values().stream()
            .anyMatch(other ->
                other.name().equals(node.name()) && other.createdAt().isAfter(node.createdAt()));
  }

  private static boolean isDown(ClusterState state, String nodeId) {
    return state.node(nodeId).filter(n -> n.status().state() != NodeState.DOWN).isEmpty();
  }

  @Override
  public void close() {
    isClosed = true;
    merge.close();
    synchronized (this) {
      logs.forEach(NodeLog::close);
    }
  }
}
