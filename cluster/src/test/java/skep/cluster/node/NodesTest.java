package skep.cluster.node;

import static skep.base.testing.Await.LIMIT_SECONDS;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.agent.Ingress;
import skep.cluster.api.CommandHandler;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.overlay.Overlay;
import skep.core.SampleRecords;
import skep.core.store.ClusterState;
import skep.model.Cluster;
import skep.model.Cluster.JoinTokens;
import skep.model.ClusterSpec.CaConfig;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Task.TaskState;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;

/// Real daemons in this process, each with an engine without containers, by their names.
abstract class NodesTest {

  @TempDir private Path directory;
  private final TreeMap<String, Daemon> daemons = new TreeMap<>();
  private final TreeMap<String, String> addresses = new TreeMap<>();
  private final TreeMap<String, EmbeddedEngine> engines = new TreeMap<>();

  @AfterEach
  void stop() throws Exception {
    EmbeddedNodes.closeAll(daemons.values());
  }

  /// The first time at a new address.
  void start(String name) throws IOException {
    if (!addresses.containsKey(name)) {
      addresses.put(name, Demo.address());
    }
    var engine =
        engines.computeIfAbsent(
            name, host -> new EmbeddedEngine(host, "test", new ConcurrentHashMap<>()));
    daemons.put(
        name,
        new Daemon(
            new NodeSettings(
                directory.resolve(name),
                socket(name),
                name,
                _ -> engine,
                dialer(),
                _ -> Ingress.NONE,
                (_, _) -> Overlay.NONE,
                "test",
                CaConfig.MIN_EXPIRY,
                CommandHandler.NONE,
                () -> {},
                Optional.empty(),
                () -> !withoutWireGuard.contains(name))));
  }

  /// Names of the hosts that cannot encrypt.
  final Set<String> withoutWireGuard = ConcurrentHashMap.newKeySet();

  /// Starts closed daemons as after a reboot: their volumes are there, and their containers exited.
  void boot(String... names) throws IOException {
    for (var name : names) {
      engines.put(name, engine(name).restarted());
      start(name);
    }
  }

  EmbeddedEngine engine(String name) {
    return Optional.ofNullable(engines.get(name)).orElseThrow();
  }

  /// The way to each node's Docker Engine.
  EngineDialer dialer() {
    return EngineDialer.NONE;
  }

  void join(String name, String token) throws Exception {
    var own = address(name);
    daemon(name)
        .node()
        .join(new JoinRequest(own, own, List.of(address("m1")), token, Optional.empty(), ""))
        .get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  InitRequest init(String name, boolean force) {
    return SampleRecords.initRequest(address(name), force, false, Optional.empty());
  }

  JoinTokens tokens() {
    return state("m1").cluster().flatMap(Cluster::joinTokens).orElseThrow();
  }

  ClusterState state(String manager) {
    return daemon(manager).node().manager().orElseThrow().state();
  }

  skep.cluster.api.NodeControl.NodeInfo info(String name) {
    return daemon(name).node().info().join();
  }

  boolean isIn(String manager, String nodeId, NodeState wanted) {
    return state(manager)
        .node(nodeId)
        .map(Node::status)
        .filter(status -> status.state() == wanted)
        .isPresent();
  }

  long running(String manager) {
    return running(manager, "web");
  }

  long running(String manager, String service) {
    var state = state(manager);
    return state.tasksOfService(state.serviceIds().getOrDefault(service, "")).values().stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .count();
  }

  /// Of the node's state.
  Path directory(String name) {
    return directory.resolve(name);
  }

  Path socket(String name) {
    return directory.resolve(name + ".sock");
  }

  ApiClient api(String name) {
    return ApiClient.unix(socket(name)).withTimeout(Await.LIMIT);
  }

  Daemon daemon(String name) {
    return Optional.ofNullable(daemons.get(name)).orElseThrow();
  }

  /// One that runs.
  String anyManager() {
    return daemons.entrySet().stream()
        .filter(entry -> entry.getValue().node().manager().isPresent())
        .map(Map.Entry::getKey)
        .reduce((_, last) -> last)
        .orElseThrow();
  }

  Daemon taken(String name) {
    return Optional.ofNullable(daemons.remove(name)).orElseThrow();
  }

  String address(String name) {
    return Optional.ofNullable(addresses.get(name)).orElseThrow();
  }
}
