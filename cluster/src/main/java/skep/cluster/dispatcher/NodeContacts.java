package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.health.GroupView;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.protocol.ManagerReport;
import skep.protocol.ManagerReport.HeardNodes;

/// Distinguishes a broken link from a dead host. Every manager notes which nodes it hears from:
/// managers in the group, and agents that look for the leader. While the leader hears nothing from
/// a node, it asks the other managers. One that has heard from the node clearly later than the
/// leader is a witness that the node is running.
///
/// Runs on the dispatcher's loop. Times are monotonic milliseconds.
public final class NodeContacts {
  private static final Duration PERIOD = Duration.ofSeconds(1);

  /// The last messages of a host that dies, and the first of one that starts, reach all managers
  /// within this time.
  private static final long MARGIN = 2_000;

  /// An agent without a session tries every manager within this many heartbeat periods, each
  /// counted as at least a second.
  private static final int ROUND_PERIODS = 30;

  private record Witness(String name, long heardAt) {}

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final Supplier<Duration> heartbeat;

  /// By node id.
  private final Map<String, Long> agentHeardAt = new ConcurrentSkipListMap<>();

  private final TreeMap<String, Witness> witnesses = new TreeMap<>();

  /// By raft id.
  private final Map<String, Long> linkedSince = new ConcurrentSkipListMap<>();

  private long electedAt;

  NodeContacts(EventLoop loop, Store store, LeaderLoop leader, Supplier<Duration> heartbeat) {
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.heartbeat = heartbeat;
  }

  /// @param ask gives the report of the manager at an address, if it responds
  public void start(Function<String, CompletableFuture<Optional<ManagerReport>>> ask) {
    loop.schedule(
        PERIOD,
        () -> {
          observe();
          var nodes = store.state().nodes().values();
          if (leader.isReady() && nodes.stream().anyMatch(this::isMissed)) {
            nodes.stream()
                .filter(node -> !isMissed(node) && !isSelf(node))
                .forEach(node -> question(node, ask));
          }
          start(ask);
        });
  }

  /// Callable from any thread.
  public HeardNodes report() {
    return new HeardNodes(ages(linkedSince), ages(agentHeardAt));
  }

  private SortedMap<String, Long> ages(Map<String, Long> times) {
    var ages = new TreeMap<String, Long>();
    times.forEach((id, at) -> ages.put(id, now() - at));
    return ages;
  }

  void heard(String nodeId) {
    agentHeardAt.put(nodeId, now());
    witnesses.remove(nodeId);
  }

  /// The witnesses of the last leader count until this one has had the time to find its own.
  void elected() {
    electedAt = now();
    witnesses.clear();
    for (var node : store.state().nodes().values()) {
      node.status()
          .reachedBy()
          .ifPresent(name -> witnesses.put(node.id(), new Witness(name, now())));
    }
  }

  /// Stores whether another manager reaches `node`, which is Down.
  void record(Node node) {
    var name = Optional.ofNullable(witnesses.get(node.id())).map(Witness::name);
    if (!name.equals(node.status().reachedBy())) {
      leader.nodeReached(node.id(), name);
    }
  }

  /// Returns whether the agent of `node` has stopped even trying to reach this leader.
  boolean isSilent(Node node) {
    return now() - lastHeard(node) >= roundMillis();
  }

  private void observe() {
    var linked =
        store.group().members().stream()
            .filter(
                it -> it.sinceHeard().filter(age -> age.toMillis() < HeardNodes.GAP_MS).isPresent())
            .map(GroupView.Member::id)
            .toList();
    linkedSince.keySet().retainAll(linked);
    linked.forEach(id -> linkedSince.putIfAbsent(id, now()));
    long oldest = now() - roundMillis();
    witnesses.values().removeIf(witness -> witness.heardAt() < oldest);
    agentHeardAt.values().removeIf(at -> at < oldest);
  }

  private void question(
      Node manager, Function<String, CompletableFuture<Optional<ManagerReport>>> ask) {
    long askedAt = now();
    manager
        .managerStatus()
        .ifPresent(status -> {
          var _ =
              ask.apply(status.addr())
                  .thenAcceptAsync(
                      reply -> reply.ifPresent(it -> take(manager.name(), it, askedAt)), loop);
        });
  }

  private void take(String manager, ManagerReport report, long askedAt) {
    for (var node : store.state().nodes().values().stream().filter(this::isMissed).toList()) {
      // The agent of a host that has just started is on its way to the leader.
      var byAgent =
          Optional.ofNullable(report.heard().agentAgesMs().get(node.id()))
              .filter(age -> age > MARGIN || node.status().state() != NodeState.DOWN)
              .map(age -> askedAt - age)
              .filter(at -> at > lastHeard(node) + MARGIN);
      var inGroup =
          store
              .group()
              .member(node)
              .flatMap(member -> {
                long own = member.sinceHeard().map(age -> now() - age.toMillis()).orElse(electedAt);
                return report
                    .steadyContactMs(member.id())
                    .map(age -> askedAt - age)
                    .filter(at -> at > own + MARGIN);
              });
      // Keep the first witness, since each change is a write.
      inGroup
          .or(() -> byAgent)
          .ifPresent(at ->
              witnesses.merge(
                  node.id(),
                  new Witness(manager, at),
                  (old, next) ->
                      old.name().equals(manager) || at - old.heardAt() > roundMillis() / 2
                          ? next
                          : old));
    }
  }

  private boolean isMissed(Node node) {
    return !isSelf(node) && now() - lastHeard(node) > heartbeat.get().toMillis() * 2;
  }

  private boolean isSelf(Node node) {
    return node.managerStatus().filter(it -> it.raftId().equals(store.group().self())).isPresent();
  }

  private long lastHeard(Node node) {
    return Math.max(electedAt, agentHeardAt.getOrDefault(node.id(), now() - roundMillis()));
  }

  private long roundMillis() {
    return ROUND_PERIODS * Math.max(heartbeat.get().toMillis(), PERIOD.toMillis());
  }

  private long now() {
    return loop.nanoTime() / 1_000_000;
  }
}
