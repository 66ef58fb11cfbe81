package skep.cluster.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import skep.cluster.agent.Agent;
import skep.cluster.agent.AgentListener;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Greeting;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.server.Endpoints;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.manager.Store;
import skep.cluster.node.manager.GroupReports;
import skep.cluster.node.manager.Surveyor;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.raft.GroupStore;
import skep.cluster.raft.RaftGroup;
import skep.cluster.raft.RaftGroupConfig;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.cluster.raft.RaftGroupConfig.RaftTiming;
import skep.cluster.raft.RaftLog;
import skep.cluster.raft.SimDisk;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.cluster.sim.SimCluster.Host;
import skep.core.dispatch.EpochRule.Sighting;
import skep.core.requests.ControlException;
import skep.core.requests.NewEpoch;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.health.GroupView;
import skep.model.Node.NodeRole;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.SwarmRequests.Recovered;
import skep.protocol.model.Epoch;

/// The daemon of one host of a [RaftSwarm]. It stands for the composition roots, which need
/// threads, files and TLS: it wires, starts and stops the real parts, and leaves decisions to them.
final class RaftNode implements Entrances, Entrances.Entrance {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final List<String> OWN_WRITES = List.of("/skep/recover", "/swarm/init");

  /// Few enough that a manager which went back sometimes needs a snapshot.
  private static final int SNAPSHOT_EVERY = 150;

  final Host host;
  final RaftPort port;

  private final RaftSwarm swarm;
  private final SwarmApi api;
  private SimDisk disk = new SimDisk();
  private Epoch newest = Epoch.FIRST;
  private List<String> managers;
  private Epoch logEpoch = Epoch.FIRST;
  private Optional<RaftManager> manager = Optional.empty();
  private @Nullable RaftGroup raft;
  private @Nullable Agent agent;
  private @Nullable SimLoop agentLoop;

  RaftNode(RaftSwarm swarm, Host host) {
    this.swarm = swarm;
    this.host = host;
    this.managers = swarm.founders;
    this.port = new RaftPort(swarm, this);
    this.api = Endpoints.among(this::call, new RaftControl(this), swarm.world::now);
  }

  String id() {
    return SimCluster.nodeId(host.name);
  }

  Optional<RaftManager> manager() {
    return manager;
  }

  GroupView group() {
    return manager.orElseThrow().group();
  }

  /// The epoch of its log.
  Epoch epoch() {
    return logEpoch;
  }

  List<String> knownManagers() {
    return managers;
  }

  boolean reaches(RaftNode other) {
    return swarm.cluster.network().areConnected(host.name, other.host.name);
  }

  /// Whether the other node's manager is reachable, and the handshake succeeds.
  boolean canCall(RaftNode other) {
    return other.manager.isPresent()
        && reaches(other)
        && !hasRemoved(other)
        && !other.hasRemoved(this);
  }

  private boolean hasRemoved(RaftNode other) {
    return manager
        .flatMap(it -> it.state().rootKey())
        .filter(key -> key.removedNodes().containsKey(other.id()))
        .isPresent();
  }

  /// Takes a snapshot of the daemon's files, and returns what puts them back.
  Runnable saveFiles() {
    var log = disk.copy();
    var epoch = newest;
    var addresses = managers;
    return () -> {
      disk = log;
      newest = epoch;
      managers = addresses;
    };
  }

  /// What the log on its disk adds up to.
  ClusterState logged() {
    try (var log = RaftLog.readable(disk.copy())) {
      var replayed = new ReplayedState();
      log.replay(replayed);
      return replayed.state();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Store startRaft(SimLoop loop) {
    try {
      var log = RaftLog.open(disk);
      logEpoch = log.epoch();
      var store = new GroupStore(loop, new Messages());
      var config =
          new RaftGroupConfig(
              host.name, new TreeSet<>(swarm.founders), RaftTiming.DEFAULT, SNAPSHOT_EVERY);
      port.open(loop);
      raft =
          RaftGroup.start(
              config, new RaftPorts(loop, port, log, store, store, swarm.world.random()));
      store.startWith(raft);
      return store;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void managerStarted(SimCluster.Manager parts) {
    manager =
        Optional.of(
            new RaftManager(swarm, parts, logged(), api, this::greet, new Messages()::epochSeen));
  }

  void managerStopped() {
    manager = Optional.empty();
  }

  void startAgent(SimLoop loop, SessionConnector sessions) {
    SessionConnector checked =
        (address, handler) -> {
          var other = swarm.node(address);
          if (!reaches(other) || !other.hasRemoved(this)) {
            return sessions.connect(address, handler);
          }
          var own = Objects.requireNonNull(agent);
          var _ =
              exchange(address, this::reaches, it -> CompletableFuture.completedFuture(it.epoch()))
                  .thenAccept(epoch ->
                      own.removedIn(epoch, () -> own.leave(new Messages()::removedFromSwarm)));
          return CompletableFuture.failedFuture(new IOException("the certificate was refused"));
        };
    agentLoop = loop;
    agent = host.runAgent(loop, checked, managers, newest, new Messages());
  }

  Surveyor surveyor() {
    return new Surveyor(
        group(),
        manager.orElseThrow().knownState(),
        logEpoch,
        this::report,
        address -> exchange(address, this::canCall, RaftNode::report));
  }

  private CompletableFuture<PeerReport> report() {
    var own = manager.orElseThrow();
    return Objects.requireNonNull(raft).logEnd().thenApply(end -> GroupReports.reportOf(own, end));
  }

  /// A greeting shows no certificate, so only this end can refuse the handshake.
  private CompletableFuture<Sighting> greet(String address, Greeting greeting) {
    return exchange(
        address,
        other -> other.manager.isPresent() && reaches(other) && !hasRemoved(other),
        other ->
            other
                .manager
                .orElseThrow()
                .epochs
                .greeted(id(), greeting)
                .thenApply(epoch -> new Sighting(epoch, other.id(), address)));
  }

  /// A request that takes virtual time.
  private <T> CompletableFuture<T> exchange(
      String address,
      Predicate<RaftNode> isOpen,
      Function<RaftNode, CompletableFuture<T>> handler) {
    var other = swarm.node(address);
    CompletableFuture<T> response =
        after(swarm.cluster.network().latency())
            .thenCompose(
                _ -> isOpen.test(other) ? handler.apply(other) : new CompletableFuture<>());
    swarm.world.schedule(
        TIMEOUT,
        () -> response.completeExceptionally(new IOException("no response from " + address)));
    return response;
  }

  /// Rewrites the log as a recovery does, without any guard, and starts the daemon's parts again.
  Recovered beginEpoch() {
    swarm.onRecovery.accept(this);
    var asOf = manager.orElseThrow().asOf();
    host.die(false);
    var state = logged();
    var batch =
        NewEpoch.afterLostQuorum(state, NewEpoch.remaining(state, id()), asOf, swarm.world.now());
    newest = logEpoch.next("of-" + id());
    try (var log = RaftLog.open(disk)) {
      log.forceNewCluster(host.name, newest, List.of(StoreCodec.encode(batch)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    managers = List.of(host.name);
    start();
    manager
        .orElseThrow()
        .epochs
        .announce(swarm.founders.stream().filter(it -> !it.equals(host.name)).toList());
    return new Recovered(id(), newest, "/var/lib/skep/copy");
  }

  void start() {
    host.start();
    swarm.onStart.accept(host);
  }

  /// Completes after some virtual time, in an event.
  CompletableFuture<Void> after(Duration delay) {
    var passed = new CompletableFuture<Void>();
    swarm.world.schedule(delay, () -> passed.complete(null));
    return passed;
  }

  /// What `bootstrap apply` does to a node that was left behind. An old log stays on the disk.
  void rejoin(RaftNode leader) {
    host.die(false);
    host.isManager = false;
    host.isOutdated = false;
    newest = leader.newest;
    managers = leader.managers;
    start();
  }

  private void retire() {
    if (manager.isPresent() && newest.isNewerThan(logEpoch)) {
      var _ = manager.get().epochs.farewell(Objects.requireNonNull(agentLoop)::schedule);
      host.stopManager();
      host.isManager = false;
      host.isOutdated = true;
      Objects.requireNonNull(agent).managerOutdated();
    }
  }

  /// The API times its calls by the real clock, so they are answered at once.
  private CompletableFuture<ApiResponse> call(String address, ApiRequest request, Duration limit) {
    var other = swarm.node(address);
    if (!canCall(other)) {
      return CompletableFuture.failedFuture(
          new ControlException(
              ControlException.Kind.NO_MANAGER,
              address + ": no answer within " + limit.toMillis() + " ms"));
    }
    var origin = new Origin.Forwarded(id(), NodeRole.MANAGER);
    return other.handle(
        new ApiRequest(
            request.method(),
            request.path(),
            request.query(),
            request.headers(),
            request.body(),
            origin));
  }

  @Override
  public List<RaftNode> listening() {
    return isAlive() ? List.of(this) : List.of();
  }

  @Override
  public long revision() {
    return manager.map(it -> it.state().revision()).orElse(0L);
  }

  @Override
  public boolean isAlive() {
    return host.isRunning();
  }

  @Override
  public CompletableFuture<ApiResponse> handle(ApiRequest request) {
    return api.handle(request);
  }

  /// A recovery first waits for the managers that do not answer.
  @Override
  public Duration writeLimit() {
    return RequestLimits.RETRIES;
  }

  /// Reads are really forwarded. A write goes straight to the leader that this manager knows.
  @Override
  public RaftNode answering(ApiRequest request) {
    if (request.method().equals("GET") || OWN_WRITES.contains(request.path())) {
      return this;
    }
    return manager
        .flatMap(it -> it.group().leader())
        .map(swarm::node)
        .filter(this::canCall)
        .orElse(this);
  }

  @Override
  public String toString() {
    return host.name;
  }

  private final class Messages implements AgentListener, GroupStore.Ended {
    @Override
    public void managers(List<String> addresses) {
      managers = addresses;
    }

    @Override
    public void epochSeen(Epoch epoch) {
      if (epoch.isNewerThan(newest)) {
        newest = epoch;
      }
      swarm.world.schedule(Duration.ZERO, RaftNode.this::retire);
    }

    @Override
    public void outdated(Epoch newer) {
      manager.ifPresent(it -> it.epochs.told(newer));
    }

    /// Only an outdated manager keeps its log.
    @Override
    public void removedFromSwarm() {
      swarm.world.schedule(
          Duration.ZERO,
          () -> {
            host.die(false);
            if (!host.isOutdated) {
              disk = new SimDisk();
            }
          });
    }

    @Override
    public void failed(String why) {
      throw new AssertionError(why);
    }

    @Override
    public void removed() {
      throw new AssertionError("nobody demotes " + host.name);
    }
  }
}
