package skep.cluster.sim;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.agent.Ingress;
import skep.cluster.api.RequestLimits;
import skep.cluster.ca.RandomIds;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.engine.embedded.EmbeddedEngine.Timing;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.join.Founding;
import skep.common.Api;
import skep.common.HostLogin;
import skep.core.SampleRecords;
import skep.core.requests.ControlRequest.InitCluster;
import skep.core.store.ClusterState;
import skep.model.ClusterSpec.CaConfig;
import skep.model.Node.NodeState;
import skep.shell.ClientApi;
import skep.shell.Run;

/// A swarm in virtual time, for tests of rules: the real commands, API, leader, agents and node
/// services on a [SimCluster] without faults. Waiting costs no real time; see [VirtualClock].
///
/// It has no Raft, no TLS and no proxy, and nodes neither join nor leave it. The first node leads.
public final class VirtualSwarm extends ScriptedSwarm {
  /// Passes after each command, so that the swarm has acted on it before the test goes on.
  private static final Duration AFTER_COMMAND = Duration.ofMillis(50);

  /// A wait that takes longer than this goes on in real time, for work of real threads.
  private static final Duration SKIPPED_MAX = Duration.ofMinutes(10);

  /// All swarms share the keys of this log entry, because generating keys takes longer than the
  /// rest of a swarm's start. Each swarm has its own id.
  private static final InitCluster FIRST =
      Founding.of(
              SampleRecords.initRequest(address(1)), Addresses.ofThisHost(), CaConfig.MIN_EXPIRY)
          .firstEntry();

  private final VirtualClock clock = new VirtualClock();
  private final VirtualClock.Actor test = clock.actor();
  private final List<VirtualNode> nodes = new ArrayList<>();
  private final SimCluster cluster;
  private final int commandNode;

  /// Nodes with scripted containers and volumes that have files. The last one takes the commands.
  ///
  /// @param roles `manager` or `worker`, for `node2` and the following nodes
  public VirtualSwarm(String... roles) throws IOException {
    this(true, List.of(roles), Set.of());
  }

  /// Starts a swarm for a test that sends requests to a manager which stays cut off from the
  /// leader. The manager `node` has an election timeout of zero, so it refuses at once a request
  /// that needs the leader. Any other node waits for an election in real time, because simulated
  /// managers always count as reachable.
  public static VirtualSwarm withImpatient(int node, String... roles) throws IOException {
    return new VirtualSwarm(true, List.of(roles), Set.of(node));
  }

  /// The nodes of `skep demo`: three managers and two workers with plain [EmbeddedEngine]s and no
  /// registry. The first one takes the commands.
  public static VirtualSwarm likeDemo() throws IOException {
    return new VirtualSwarm(false, List.of("manager", "manager", "worker", "worker"), Set.of());
  }

  private VirtualSwarm(boolean isScripted, List<String> roles, Set<Integer> impatient)
      throws IOException {
    var world = clock.world();
    var addresses =
        IntStream.rangeClosed(1, roles.size() + 1).mapToObj(VirtualSwarm::address).toList();
    var managers =
        IntStream.rangeClosed(1, addresses.size())
            .filter(number -> number == 1 || roles.get(number - 2).equals("manager"))
            .mapToObj(VirtualSwarm::address)
            .toList();
    commandNode = isScripted ? addresses.size() : 1;
    var network = new VirtualNetwork(clock, nodes, this::cluster);
    var timing = new Timing(clock, world::schedule);
    var ports = new ConcurrentHashMap<String, Integer>();
    for (var address : addresses) {
      var name = "node" + (nodes.size() + 1);
      var machine =
          isScripted
              ? scripted(name, addHost(timing))
              : new VirtualNode.Machine(
                  name,
                  directory(),
                  new EmbeddedEngine(name, "test", ports, timing),
                  EngineDialer.NONE,
                  Ingress.NONE,
                  Optional.empty());
      var electionTimeout =
          impatient.contains(nodes.size() + 1) ? Duration.ZERO : RequestLimits.RETRIES;
      nodes.add(new VirtualNode(clock, network, address, managers, machine, electionTimeout));
    }
    var now = world.now();
    var founded =
        FIRST
            .cluster()
            .withId(new RandomIds(new SecureRandom()).get())
            .withCreatedAt(now)
            .withUpdatedAt(now);
    cluster =
        new SimCluster(
            world,
            addresses,
            managers,
            founded,
            FIRST.rootKey(),
            FIRST.firstManager().description());
    cluster.network().delayNoMessages();
    cluster.network().repeatNoMessages();
    cluster.group().loseNoResponses();
    cluster.group().transferTo(address(1));
    world.runFor(Duration.ofSeconds(2));
    cluster.runAgents((host, loop, sessions) ->
        nodes.get(addresses.indexOf(host.name)).start(founded, host, loop, sessions));
    clock.start();
    await(
        "all nodes are ready",
        () ->
            state().nodes().values().stream()
                .allMatch(node ->
                    node.status().state() == NodeState.READY && !node.hostname().isEmpty()));
    pass(Duration.ofSeconds(2));
  }

  private VirtualNode.Machine scripted(String name, ScriptedHost host) {
    return new VirtualNode.Machine(
        name, directory(), host.engine(), registry(), withoutPorts(), Optional.of(host.copier()));
  }

  private static String address(int node) {
    return "127.0.0." + node;
  }

  private VirtualNode leader() {
    return nodes.stream()
        .filter(node -> node.manager().filter(here -> here.group().isLeader()).isPresent())
        .findFirst()
        .orElseThrow(() -> new ApiException(503, "the swarm has no leader", "NO_LEADER", ""));
  }

  public ClusterState state() {
    return nodes.stream()
        .flatMap(node -> node.manager().stream())
        .findFirst()
        .orElseThrow()
        .state();
  }

  @Override
  public Path socket(int node) {
    return nodes.get(node - 1).socket();
  }

  /// The client of the node that takes the commands.
  @Override
  public ApiClient client() {
    return client(commandNode);
  }

  public Instant now() {
    return clock.instant();
  }

  public void pass(Duration length) {
    test.pause(length);
  }

  /// Runs `action` after each `period` of virtual time, also while a command waits.
  public void every(Duration period, Runnable action) {
    clock
        .world()
        .schedule(
            period,
            () -> {
              action.run();
              every(period, action);
            });
  }

  /// Passes to the next multiple of `period` on the clock, so that a test meets a schedule in the
  /// same phase at any time of day.
  public void passToNext(Duration period) {
    pass(period.minusMillis(now().toEpochMilli() % period.toMillis()));
  }

  @Override
  public Run skep(Map<String, String> environment, Api api, String line, String... typed) {
    var run = Run.paced(test, new VirtualApi(api, this::leader), environment, line, typed);
    pass(AFTER_COMMAND);
    return run;
  }

  /// Runs a command of an operator who has an SSH login to the hosts.
  public Run skep(HostLogin login, Api api, String line, String... typed) {
    var run = Run.paced(test, new VirtualApi(api, this::leader), login, NO_HOME, line, typed);
    pass(AFTER_COMMAND);
    return run;
  }

  /// A login that leads to the daemon of this node, also while its links are broken.
  public HostLogin loginTo(int node) {
    return (request, _) -> {
      var response =
          CompletableFuture.runAsync(() -> request.to(client(node)), Thread::startVirtualThread);
      await("the host responds", response::isDone);
      if (response.isCompletedExceptionally()) {
        throw (RuntimeException) response.exceptionNow();
      }
    };
  }

  /// Runs a command whose output goes to `terminal`.
  public Run onTerminal(Map<String, String> environment, String line, OutputStream terminal) {
    var api = new VirtualApi(new ClientApi(client()), this::leader);
    var run = Run.paced(test, api, environment, line, terminal);
    pass(AFTER_COMMAND);
    return run;
  }

  /// Time skips ahead while the test waits in the `join` of the result.
  @Override
  public CompletableFuture<Run> inBackground(Api api, String line) {
    var result =
        new CompletableFuture<Run>() {
          @Override
          public Run join() {
            test.waitFor(this);
            return super.join();
          }
        };
    var actor = clock.actor();
    var _ =
        result.completeAsync(
            () -> Run.paced(actor, new VirtualApi(api, this::leader), NO_HOME, line),
            command ->
                Thread.startVirtualThread(() -> {
                  try (actor) {
                    command.run();
                  }
                }));
    return result;
  }

  @Override
  public void await(Supplier<String> what, BooleanSupplier condition) {
    var start = now();
    long deadline = System.nanoTime() + Await.LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("not within a minute: " + what.get());
      }
      var waited = Duration.between(start, now());
      if (waited.compareTo(SKIPPED_MAX) < 0) {
        pass(Duration.ofMillis(Math.clamp(waited.toMillis() / 4, 20, 2_000)));
      } else {
        LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
      }
    }
  }

  /// The number of dry runs that the leaders of all virtual swarms have been asked for.
  public static long previews() {
    return VirtualManager.PREVIEWS.getTaskCount();
  }

  private SimCluster cluster() {
    return cluster;
  }

  /// Drops sessions, the group's messages and requests to managers between these nodes.
  public void breakLink(int one, int other) {
    test.runAfter(
        Duration.ZERO,
        () -> {
          cluster.network().cut(address(one), address(other));
          cluster.network().cut(address(other), address(one));
        });
  }

  public void repairLinks() {
    test.runAfter(Duration.ZERO, () -> cluster.network().healAll());
  }

  /// Until the next election, the leader sees this manager as behind.
  public void holdBackLog(int node) {
    test.runAfter(Duration.ZERO, () -> cluster.group().holdBack(address(node)));
    pass(Duration.ofSeconds(2));
  }

  public void transferLeadership(int node) {
    test.runAfter(Duration.ZERO, () -> cluster.group().transferTo(address(node)));
    pass(Duration.ofSeconds(2));
  }

  /// Kills the daemon of the first node, and returns when another one leads.
  public void killLeader() throws IOException {
    killDaemon(1);
    await(
        "another manager leads",
        () ->
            nodes.stream()
                .flatMap(node -> node.manager().stream())
                .anyMatch(each -> each.group().isLeader()));
  }

  /// The containers of a plain [EmbeddedEngine] end with its daemon.
  @Override
  public void killDaemon(int node) throws IOException {
    test.runAfter(Duration.ZERO, () -> host(node).die(false));
    nodes.get(node - 1).close();
  }

  /// Kills a daemon, and returns when its node is Down.
  public void killHost(int node) throws IOException {
    killDaemon(node);
    await(
        "the node is down",
        () ->
            state().node(nodes.get(node - 1).id()).orElseThrow().status().state()
                == NodeState.DOWN);
  }

  /// As systemd does it: the daemon says goodbye and ends, and then the scripted containers exit.
  public void shutDownHost(int node) throws IOException {
    nodes.get(node - 1).agent().orElseThrow().sayGoodbye();
    pass(AFTER_COMMAND);
    killDaemon(node);
    engine(node).running().forEach(container -> container.run("exit 0"));
    nodes.get(node - 1).countBoot();
  }

  /// From the next start of its daemon, the node reports no boot id, like an earlier version.
  public void hideBootId(int node) {
    nodes.get(node - 1).hideBootId();
  }

  @Override
  public void startDaemon(int node) {
    test.runAfter(Duration.ZERO, () -> host(node).start());
    await(
        "the daemon has a leader",
        () ->
            nodes
                .get(node - 1)
                .manager()
                .map(each -> each.group().leader().isPresent())
                .orElse(true));
    pass(Duration.ofSeconds(1));
  }

  private SimCluster.Host host(int node) {
    return Objects.requireNonNull(cluster.hosts().get(address(node)));
  }

  @Override
  protected void stopDaemons() throws IOException {
    try (clock) {
      test.runAfter(Duration.ZERO, () -> cluster.hosts().values().forEach(host -> host.die(false)));
      for (var node : nodes) {
        node.close();
      }
    }
  }
}
