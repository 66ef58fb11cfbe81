package skep.cluster.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.DaemonDialer;
import skep.client.DaemonInfo.Peer;
import skep.cluster.agent.Agent.AgentConfig;
import skep.cluster.agent.Ingress;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeControl;
import skep.cluster.api.NodeControl.NodeInfo;
import skep.cluster.api.Route;
import skep.cluster.api.http.UnixApiServer;
import skep.cluster.api.local.NodeApi;
import skep.cluster.api.server.Endpoints;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.agent.AgentRuntime.Means;
import skep.cluster.node.agent.InMemoryAgent;
import skep.cluster.overlay.Overlay;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.cluster.stats.StatsStore;
import skep.cluster.transfer.Transfers;
import skep.model.Cluster;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.protocol.DryRun;
import skep.protocol.ReaddressRequest;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.model.Epoch;

/// One node of a [VirtualSwarm]: its API and its agent. Its membership cannot change.
final class VirtualNode implements NodeControl, AutoCloseable {
  private final VirtualClock clock;
  private final VirtualNetwork network;
  private final String address;
  private final Machine machine;
  private final List<String> managers;
  private final SwarmApi api;
  private final DataKeys keys = SealKey.random();
  private volatile Optional<ManagerAccess> manager = Optional.empty();
  private volatile Optional<InMemoryAgent> agent = Optional.empty();
  private volatile EmbeddedEngine engine;
  private volatile int boots;
  private volatile boolean reportsBootId = true;
  private Optional<UnixApiServer> server = Optional.empty();

  /// What outlives the node's daemon.
  ///
  /// @param registry the Engine's API, as far as it asks registries
  record Machine(
      String hostname,
      Path directory,
      EmbeddedEngine engine,
      EngineDialer registry,
      Ingress ingress,
      Optional<DaemonDialer> copier) {}

  /// @param managers their addresses
  /// @param electionTimeout how long a request waits for an election, in real time
  VirtualNode(
      VirtualClock clock,
      VirtualNetwork network,
      String address,
      List<String> managers,
      Machine machine,
      Duration electionTimeout) {
    this.clock = clock;
    this.network = network;
    this.address = address;
    this.managers = managers;
    this.machine = machine;
    this.engine = machine.engine();
    var role = managers.contains(address) ? NodeRole.MANAGER : NodeRole.WORKER;
    this.api =
        Endpoints.among(
            network.peersOf(id(), role), this, clock, Thread::startVirtualThread, electionTimeout);
  }

  String id() {
    return SimCluster.nodeId(address);
  }

  /// The next daemon reports a new boot id, which is the number of reboots.
  synchronized void countBoot() {
    boots = boots + 1;
  }

  /// The next daemon reports no boot id, like that of an earlier version.
  void hideBootId() {
    reportsBootId = false;
  }

  SwarmApi api() {
    return api;
  }

  /// Empty while the daemon does not run.
  Optional<InMemoryAgent> agent() {
    return agent;
  }

  /// The daemon's socket, which is opened when a test first asks for it.
  synchronized Path socket() {
    var socket = machine.directory().resolve(machine.hostname() + ".sock");
    if (server.isEmpty() && agent.isPresent()) {
      try {
        server =
            Optional.of(
                new UnixApiServer(
                    socket,
                    Optional.empty(),
                    new NodeApi(
                        api, machine.registry(), Thread::startVirtualThread, CommandHandler.NONE)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return socket;
  }

  /// Call it in an event, after the host's manager has started.
  void start(Cluster cluster, SimCluster.Host host, SimLoop loop, SessionConnector sessions) {
    var directory = machine.directory().resolve(machine.hostname());
    var started =
        host.manager()
            .map(parts ->
                new VirtualManager(
                    parts, api, network, new StatsStore(directory.resolve("stats"), clock)));
    started.ifPresent(each -> each.start(clock));
    manager = started.map(ManagerAccess.class::cast);
    var config =
        new AgentConfig(
            id(),
            machine.hostname(),
            managers,
            Epoch.FIRST,
            cluster.tlsInfo(),
            "",
            Optional.of(Runtime.getRuntime().maxMemory()),
            Optional.of("test"),
            Optional.of("" + boots).filter(_ -> reportsBootId));
    var made =
        new InMemoryAgent(
            clock,
            loop,
            cluster.id(),
            config,
            new InMemoryAgent.Links(api, sessions, network.transfersOf(id())),
            new Means(
                engine,
                machine.registry(),
                machine.ingress(),
                engine.overlay(),
                machine.copier().map(clock::holding)),
            directory,
            keys,
            () -> manager.map(ManagerAccess::state));
    agent = Optional.of(made);
    made.start();
  }

  /// Ends the daemon. It can be started again.
  @Override
  public synchronized void close() throws IOException {
    var stopped = agent;
    agent = Optional.empty();
    manager = Optional.empty();
    if (server.isPresent()) {
      server.get().close();
      server = Optional.empty();
    }
    stopped.ifPresent(InMemoryAgent::close);
    engine.close();
    engine = engine.restarted();
  }

  @Override
  public CompletableFuture<NodeInfo> info() {
    var description =
        manager
            .flatMap(here -> here.state().node(id()))
            .map(Node::description)
            .orElseGet(() -> NodeDescription.UNKNOWN.withHostname(machine.hostname()));
    var peers = managers.stream().map(each -> new Peer("", each)).toList();
    return CompletableFuture.completedFuture(
        new NodeInfo(
            NodeInfo.LocalState.ACTIVE,
            id(),
            address,
            manager.isPresent(),
            "",
            peers,
            description));
  }

  @Override
  public Optional<ManagerAccess> manager() {
    return manager;
  }

  @Override
  public Optional<Route.NodeHandler> fence() {
    return agent.map(InMemoryAgent::fence);
  }

  @Override
  public Optional<Transfers> transfers() {
    return agent.map(InMemoryAgent::transfers);
  }

  @Override
  public Optional<Overlay> overlay() {
    return Optional.of(engine.overlay());
  }

  @Override
  public List<String> failingJobs() {
    return List.of();
  }

  @Override
  public CompletableFuture<String> init(InitRequest request) {
    throw fixedMembership();
  }

  @Override
  public CompletableFuture<Void> join(JoinRequest request) {
    throw fixedMembership();
  }

  @Override
  public CompletableFuture<String> leave(boolean force) {
    throw fixedMembership();
  }

  @Override
  public CompletableFuture<DryRun> dryRun(NodeControl.Step step) {
    throw fixedMembership();
  }

  @Override
  public CompletableFuture<Void> unlock(String key) {
    throw fixedMembership();
  }

  @Override
  public CompletableFuture<Void> readdress(ReaddressRequest request) {
    throw fixedMembership();
  }

  @Override
  public NodeControl.RecoveryControl recoveryControl() {
    throw fixedMembership();
  }

  private static UnsupportedOperationException fixedMembership() {
    return new UnsupportedOperationException("the membership of a node needs real daemons");
  }
}
