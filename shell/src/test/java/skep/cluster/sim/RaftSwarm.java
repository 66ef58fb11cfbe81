package skep.cluster.sim;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import skep.cluster.api.ManagerAccess;
import skep.cluster.manager.Store;
import skep.cluster.manager.jobs.UrlChecker;
import skep.core.store.ClusterState;
import skep.protocol.model.Epoch;

/// A simulated swarm whose three managers run real Raft, each on a disk of its own. So a log can go
/// back in time, and a recovery can leave two groups behind.
final class RaftSwarm implements SimCluster.Group {
  final SimScheduler world;
  final SimCluster cluster;
  final List<String> founders;

  /// Gets the leaders' requests that reach a task.
  UrlChecker.UrlClient tasks = (_, _, _) -> new CompletableFuture<>();

  /// Gets each node that is about to begin an epoch.
  Consumer<RaftNode> onRecovery = _ -> {};

  /// Gets each host whose daemon has started again.
  Consumer<SimCluster.Host> onStart = _ -> {};

  private final Map<String, RaftNode> nodes = new TreeMap<>();

  RaftSwarm(SimScheduler world, int hostCount) {
    var names = IntStream.rangeClosed(1, hostCount).mapToObj(n -> "192.0.2." + n).toList();
    this.world = world;
    founders = names.subList(0, 3);
    cluster = new SimCluster(world, names, founders, _ -> this);
    cluster.hosts().forEach((name, host) -> nodes.put(name, new RaftNode(this, host)));
    cluster.onManagerStart(parts -> node(parts.host()).managerStarted(parts));
    cluster.form();
    cluster.runAgents((host, loop, sessions) -> node(host.name).startAgent(loop, sessions));
  }

  RaftNode node(String name) {
    return Objects.requireNonNull(nodes.get(name), name);
  }

  List<RaftNode> nodes() {
    return List.copyOf(nodes.values());
  }

  /// The nodes whose managers run.
  List<RaftNode> managers() {
    return nodes.values().stream().filter(it -> it.manager().isPresent()).toList();
  }

  /// The managers that lead a majority; the one of the latest epoch and term comes last.
  List<RaftNode> leaders() {
    return managers().stream()
        .filter(it -> it.group().isLeader() && it.group().hasQuorum())
        .sorted(
            Comparator.<RaftNode>comparingLong(it -> it.epoch().number())
                .thenComparingLong(it -> it.group().term()))
        .toList();
  }

  @Override
  public Store start(String host, SimLoop loop) {
    return node(host).startRaft(loop);
  }

  @Override
  public void stopped(String host) {
    node(host).managerStopped();
  }

  @Override
  public Epoch epoch(String host) {
    return node(host).epoch();
  }

  @Override
  public Optional<String> leader() {
    return leaders().reversed().stream().findFirst().map(it -> it.host.name);
  }

  /// The newest state of the latest epoch.
  @Override
  public ClusterState committed() {
    return managers().stream()
        .flatMap(it -> it.manager().stream())
        .max(
            Comparator.<ManagerAccess>comparingLong(it -> it.epoch().number())
                .thenComparingLong(it -> it.state().revision()))
        .map(ManagerAccess::state)
        .orElse(ClusterState.EMPTY);
  }
}
