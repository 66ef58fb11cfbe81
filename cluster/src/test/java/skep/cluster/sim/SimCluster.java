package skep.cluster.sim;

import static java.util.stream.Collectors.joining;

import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import skep.cluster.agent.Agent;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.agent.AgentListener;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.agent.NoServices;
import skep.cluster.dispatcher.Dispatcher;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.core.requests.ControlRequest;
import skep.core.requests.NewEpoch;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Cluster;
import skep.model.ClusterBuilder;
import skep.model.ClusterSpec;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeBuilder;
import skep.model.NodeDescription;
import skep.model.RootKey;
import skep.protocol.model.Epoch;

/// A whole swarm in one thread: the real leader loops, dispatchers, reconcilers and agents on
/// simulated loops, over a simulated network, manager group and engines.
final class SimCluster {
  private static final int MANAGERS = 3;

  private final SimScheduler world;
  private final SimNetwork network;
  private final Group group;
  private final Map<String, Host> hosts = new TreeMap<>();

  private Consumer<Manager> onManagerStart = _ -> {};
  private Agents agents = Host::startSimulatedAgent;

  /// The parts of one manager, from its start until its loop crashes.
  record Manager(
      String host,
      SimLoop loop,
      Store store,
      LeaderLoop leader,
      Dispatcher dispatcher,
      Epoch epoch) {}

  final SimVisitors visitors;

  /// The replicated log of the managers.
  interface Group {
    /// The store of `host`, whose manager runs on `loop` from now until the loop crashes.
    Store start(String host, SimLoop loop);

    void stopped(String host);

    Epoch epoch(String host);

    Optional<String> leader();

    ClusterState committed();
  }

  /// Starts the agent of a host, in place of the one with simulated ports.
  interface Agents {
    void start(Host host, SimLoop loop, SessionConnector connector);
  }

  /// Hosts `h1`, `h2` and so on, of which the first three are managers.
  SimCluster(SimScheduler world, int hostCount) {
    this(
        world,
        names(hostCount),
        names(Math.min(hostCount, MANAGERS)),
        firstCluster(world.now()),
        RootKey.first(world.now(), "cert", "key", ""),
        NodeDescription.ofLevel(Feature.LEVEL));
    hosts.values().forEach(Host::startAgent);
  }

  /// A swarm whose agents do not run yet; see [#runAgents].
  ///
  /// @param names of the hosts, which are also their addresses. The first one is a manager
  /// @param joining the description of a node until its agent reports
  SimCluster(
      SimScheduler world,
      List<String> names,
      List<String> managers,
      Cluster cluster,
      RootKey key,
      NodeDescription joining) {
    this(world, names, managers, it -> new SimGroup(world, it.network, managers));
    initialise(cluster, key, joining);
  }

  /// Hosts on which nothing runs yet; see [#form].
  SimCluster(
      SimScheduler world,
      List<String> names,
      List<String> managers,
      Function<SimCluster, Group> groups) {
    this.world = world;
    this.visitors = new SimVisitors(world.random("visitors"));
    this.network = new SimNetwork(world, this::listener);
    names.forEach(name -> hosts.put(name, new Host(name, managers.contains(name))));
    this.group = groups.apply(this);
  }

  /// Starts the managers and forms the swarm, without agents.
  void form() {
    initialise(
        firstCluster(world.now()),
        RootKey.first(world.now(), "cert", "key", ""),
        NodeDescription.ofLevel(Feature.LEVEL));
  }

  /// One manager and workers, whose names are IP addresses, as the proxy's code needs them.
  static SimCluster withAddresses(SimScheduler world, int hostCount) {
    return withAddresses(world, hostCount, 1);
  }

  static SimCluster withAddresses(SimScheduler world, int hostCount, int managerCount) {
    var addresses = IntStream.rangeClosed(1, hostCount).mapToObj(n -> "192.0.2." + n).toList();
    var cluster =
        new SimCluster(
            world,
            addresses,
            addresses.subList(0, managerCount),
            firstCluster(world.now()),
            RootKey.first(world.now(), "cert", "key", ""),
            NodeDescription.ofLevel(Feature.LEVEL));
    cluster.hosts.values().forEach(Host::startAgent);
    return cluster;
  }

  private static List<String> names(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> "h" + number).toList();
  }

  /// The simulated nodes send no packets, so they could not test a tunnel.
  private static Cluster firstCluster(Instant now) {
    var spec =
        ClusterSpec.defaults()
            .withLabels(new TreeMap<>(Map.of(ClusterSpec.ENCRYPT_LABEL, "false")));
    return ClusterBuilder.builder().id("cluster").spec(spec).createdAt(now).updatedAt(now).build();
  }

  void runAgents(Agents given) {
    agents = given;
    hosts.values().forEach(Host::startAgent);
  }

  static String nodeId(String host) {
    return "node-" + host.replace('.', '-');
  }

  SimNetwork network() {
    return network;
  }

  /// Only for a swarm without real Raft.
  SimGroup group() {
    return (SimGroup) group;
  }

  /// Cuts every link of a host.
  void disconnect(Host host) {
    for (var other : hosts.keySet()) {
      if (!other.equals(host.name)) {
        network.cut(host.name, other);
        network.cut(other, host.name);
      }
    }
  }

  Map<String, Host> hosts() {
    return hosts;
  }

  ClusterState committed() {
    return group.committed();
  }

  /// @param listener receives host and task of each container that starts
  void onContainerStart(BiConsumer<String, String> listener) {
    hosts.values().forEach(host -> host.engine.onStart(id -> listener.accept(host.name, id)));
  }

  /// @param listener receives each manager that runs now, and each that starts later
  void onManagerStart(Consumer<Manager> listener) {
    onManagerStart = listener;
    hosts.values().forEach(host -> host.manager().ifPresent(listener));
  }

  /// As `swarm recover` does it: the daemon lives on, and gets a new manager. The other managers
  /// must not run. When they start again, they only run tasks.
  void recover(Host survivor) {
    var state = survivor.manager().orElseThrow().store().state();
    var self = NewEpoch.remaining(state, nodeId(survivor.name));
    beginEpoch(survivor, state, NewEpoch.afterLostQuorum(state, self, world.now(), world.now()));
  }

  /// The same with an earlier state, so that the swarm's revision goes back.
  void restore(Host survivor, ClusterState backup) {
    var self = NewEpoch.remaining(backup, nodeId(survivor.name));
    beginEpoch(survivor, backup, NewEpoch.fromBackup(backup, self, world.now(), world.now()));
  }

  private void beginEpoch(Host survivor, ClusterState from, Batch first) {
    for (var host : hosts.values()) {
      if (host.isManager && !host.equals(survivor)) {
        host.isManager = false;
        host.isOutdated = true;
      }
    }
    survivor.stopManager();
    group().beginEpoch(survivor.name, from, first);
    survivor.startManager();
  }

  /// Asks the manager that leads now, if any answers.
  Optional<CompletableFuture<String>> submit(String requestId, ControlRequest request) {
    return group
        .leader()
        .map(hosts::get)
        .flatMap(Host::manager)
        .map(manager -> manager.leader().submit(requestId, request));
  }

  private SimNetwork.@Nullable Listener listener(String address) {
    var host = hosts.get(address);
    return host == null || host.manager().isEmpty() || !host.isRunning()
        ? null
        : new SimNetwork.Listener(
            host.name, host.managerLoop(), host.manager().orElseThrow().dispatcher());
  }

  /// The swarm is formed, one node row per host, as init and join would have.
  private void initialise(Cluster cluster, RootKey key, NodeDescription joining) {
    hosts.values().forEach(Host::startManager);
    var founder = hosts.values().iterator().next();
    var first = node(founder, joining);
    until("init", () -> submit("init", new ControlRequest.InitCluster(cluster, key, first)));
    for (var host : hosts.values()) {
      if (!host.equals(founder)) {
        until(
            "join " + host.name,
            () -> submit("join " + host.name, new ControlRequest.AddNode(node(host, joining))));
      }
    }
  }

  private void until(String what, Supplier<Optional<CompletableFuture<String>>> ask) {
    boolean[] done = {false};
    for (int attempt = 0; attempt < 50 && !done[0]; attempt++) {
      ask.get()
          .ifPresent(response -> {
            var _ = response.whenComplete((id, failure) -> done[0] |= failure == null);
          });
      world.runUntil(() -> done[0], Duration.ofMillis(500));
    }
    if (!done[0]) {
      throw new AssertionError("could not " + what);
    }
  }

  private Node node(Host host, NodeDescription description) {
    var status = new NodeStatus(NodeState.UNKNOWN, "", host.name);
    var spec =
        new NodeSpec(
            "",
            new TreeMap<>(),
            host.isManager ? NodeRole.MANAGER : NodeRole.WORKER,
            Availability.ACTIVE);
    return NodeBuilder.builder()
        .id(nodeId(host.name))
        .createdAt(world.now())
        .updatedAt(world.now())
        .spec(spec)
        .description(description)
        .status(status)
        .managerStatus(
            host.isManager
                ? Optional.of(ManagerStatus.of(host.name, host.name, host.name))
                : Optional.empty())
        .build();
  }

  /// One machine: its engine lives as long as the machine, its daemon dies and starts again.
  final class Host {
    final String name;
    boolean isManager;

    /// Whether it has the log of a manager from an earlier epoch.
    boolean isOutdated;

    /// How often its daemon has started.
    int starts;

    final SimEngine engine;

    /// The last write in each volume on its disk.
    final Map<String, Long> content = new TreeMap<>();

    /// The whole copies on its disk, by id.
    final Map<String, Map<String, Long>> copyStore = new TreeMap<>();

    /// The manifests of the copies that rounds have made, by id.
    final Map<String, SimCopier.Manifest> manifests = new TreeMap<>();

    /// Tells its agent that a copy has arrived.
    Runnable onCopy = () -> {};

    boolean isCopyStoreFull;

    /// Whether each step of its copy jobs takes the same time, and never fails by chance.
    boolean isCopierSteady;

    private Duration clockSkew = Duration.ZERO;
    private @Nullable SimLoop managerLoop;
    private @Nullable SimLoop agentLoop;
    private @Nullable Manager manager;
    private SimIngress ingress;
    private SessionState session;
    private Instant sessionSince;

    Host(String name, boolean isManager) {
      this.name = name;
      this.isManager = isManager;
      this.engine = new SimEngine(world, name);
      this.ingress = new SimIngress(world, name, visitors);
      this.session = new SessionState.Searching("new", world.now());
      this.sessionSince = world.now();
    }

    boolean isRunning() {
      return agentLoop != null;
    }

    /// As the agent sees it.
    SessionState session() {
      return session;
    }

    /// By the true clock, not the host's.
    Instant sessionSince() {
      return sessionSince;
    }

    SimIngress ingress() {
      return ingress;
    }

    Optional<Manager> manager() {
      return Optional.ofNullable(manager);
    }

    SimLoop managerLoop() {
      return Objects.requireNonNull(managerLoop);
    }

    void start() {
      if (!isRunning()) {
        startManager();
        startAgent();
      }
    }

    /// The agent goes on.
    void stopManager() {
      group.stopped(name);
      managerLoop().crash();
      network.processDied(managerLoop(), false);
      managerLoop = null;
      manager = null;
    }

    void startManager() {
      if (isManager) {
        managerLoop = world.process(name + " manager");
        managerLoop.skewWallClock(clockSkew);
        var store = group.start(name, managerLoop);
        var epoch = group.epoch(name);
        var leader = new LeaderLoop(managerLoop, store, ids(name));
        var dispatcher = new Dispatcher(managerLoop, store, leader, epoch);
        manager = new Manager(name, managerLoop, store, leader, dispatcher, epoch);
        onManagerStart.accept(manager);
      }
    }

    private void startAgent() {
      starts++;
      agentLoop = world.process(name + " agent");
      ingress = new SimIngress(world, name, visitors);
      session = new SessionState.Searching("new", world.now());
      agentLoop.skewWallClock(clockSkew);
      agents.start(this, agentLoop, network.connector(name, agentLoop));
    }

    private void startSimulatedAgent(SimLoop loop, SessionConnector connector) {
      var addresses = hosts.values().stream().filter(h -> h.isManager).map(h -> h.name).toList();
      runAgent(
          loop,
          connector,
          addresses,
          Epoch.FIRST,
          new AgentListener() {
            @Override
            public void session(SessionState state) {
              session = state;
              sessionSince = world.now();
            }
          });
    }

    /// Starts a real agent with simulated ports.
    Agent runAgent(
        SimLoop loop,
        SessionConnector connector,
        List<String> addresses,
        Epoch epoch,
        AgentListener listener) {
      var agent =
          new Agent(
              loop,
              new Agent.Ports(
                  engine,
                  connector,
                  ingress,
                  Overlay.SIMULATED,
                  (_, _) -> {},
                  NoServices.MOUNTS,
                  new SimCopier(SimCluster.this, this, loop, world.random("copier " + name)),
                  NoServices.LOGS),
              new AgentConfig(
                  nodeId(name),
                  name,
                  addresses,
                  epoch,
                  Optional.empty(),
                  "",
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty()),
              world.random("agent " + name),
              listener);
      agent.start();
      onCopy =
          () -> {
            var _ = agent.reportVolumes();
          };
      if (isOutdated) {
        agent.managerOutdated();
      }
      return agent;
    }

    /// kill -9 of the daemon, or the power of the whole machine.
    void die(boolean isPowerCut) {
      if (!isRunning()) {
        return;
      }
      group.stopped(name);
      for (var loop : new @Nullable SimLoop[] {managerLoop, agentLoop}) {
        if (loop != null) {
          loop.crash();
          network.processDied(loop, isPowerCut);
        }
      }
      if (isPowerCut) {
        engine.hostDied();
      }
      engine.forgetWatchers();
      agentLoop = null;
      managerLoop = null;
      manager = null;
    }

    /// Sets its wall clock, off from the true one by so much, also after restarts.
    void skewClock(Duration skew) {
      clockSkew = skew;
      for (var loop : new @Nullable SimLoop[] {managerLoop, agentLoop}) {
        if (loop != null) {
          loop.skewWallClock(skew);
        }
      }
    }

    /// SIGSTOP, then SIGCONT.
    void pause(Duration length) {
      for (var loop : new @Nullable SimLoop[] {managerLoop, agentLoop}) {
        if (loop != null) {
          loop.pause(length);
        }
      }
    }
  }

  private Supplier<String> ids(String host) {
    Random random = world.random("ids " + host + " " + world.eventCount());
    return () -> "%25s".formatted(new BigInteger(100, random).toString(36)).replace(' ', '0');
  }
}
