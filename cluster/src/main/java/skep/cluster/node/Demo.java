package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import skep.base.Directories;
import skep.base.outgoing.OutgoingHttp;
import skep.cluster.agent.Ingress;
import skep.cluster.api.CommandHandler;
import skep.cluster.api.ManagerAccess;
import skep.cluster.engine.Engine;
import skep.cluster.engine.EngineDialer;
import skep.cluster.engine.docker.DockerEngine;
import skep.cluster.engine.embedded.EmbeddedEngine;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.process.IngressRuntime;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.StateDirectory;
import skep.core.history.Timeline;
import skep.core.requests.ControlRequest.StoreResult;
import skep.ingress.log.DaemonLog;
import skep.model.Cluster;
import skep.model.Cluster.JoinTokens;
import skep.model.ClusterSpec.CaConfig;
import skep.model.Node.NodeState;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.text.Failures;

/// The `skep demo` command: three managers and two workers in this process, on loopback, with the
/// real manager group and the real sessions. Containers are small HTTP servers of this process, or
/// real ones of the local Docker Engine.
public final class Demo implements AutoCloseable {
  private static final int FIRST_PORT = 10_000;
  private static final int LAST_PORT = 26_000;
  private static final int MANAGERS = 3;
  private static final int NODES = 5;
  private static final int STEP_SECONDS = 60;

  private final Path directory;
  private final boolean isDocker;
  private final String version;
  private final Optional<InetSocketAddress> routes;
  private final CommandHandler commands;
  private final List<Daemon> daemons = new ArrayList<>();
  private final List<NodeSettings> settings = new ArrayList<>();

  /// The last simulated engine of each node, and those that ended with their node; by its name.
  private final Map<String, EmbeddedEngine> engines = new ConcurrentHashMap<>();

  private final Map<String, EmbeddedEngine> crashed = new ConcurrentHashMap<>();

  /// Numbers of the nodes that were killed.
  private final SortedSet<Integer> killed = new TreeSet<>();

  /// Where the simulated containers of all nodes answer, by task id.
  private final Map<String, Integer> ports = new ConcurrentHashMap<>();

  /// With `--docker`.
  private final Optional<SharedBridges> bridges;

  private boolean isIsolated;
  private volatile boolean isClosed;

  /// Makes the demo's directory. [#found] and [#grow] start its nodes.
  ///
  /// @param routes where the first node serves HTTP routes, which needs Linux
  public Demo(
      boolean isDocker, String version, CommandHandler commands, Optional<InetSocketAddress> routes)
      throws IOException {
    DaemonLog.toStandardError();
    DaemonLog.onlyTrouble();
    this.routes = routes;
    this.directory = Files.createTempDirectory("skep-demo-");
    this.version = version;
    this.commands = commands;
    this.isDocker = isDocker;
    this.bridges =
        isDocker
            ? Optional.of(
                new SharedBridges(DockerEngine.sharedByNodes(directory.getFileName().toString())))
            : Optional.empty();
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(this::closeAtExit));
  }

  /// Comes back once all nodes are in the swarm.
  ///
  /// @param isDocker real containers, by the local Docker Engine
  /// @param commands runs the command lines that are sent to the nodes' sockets
  /// @throws IOException when the swarm cannot be made
  public static Demo start(boolean isDocker, String version, CommandHandler commands)
      throws IOException {
    var demo = new Demo(isDocker, version, commands, Optional.empty());
    try {
      demo.grow(demo.found(() -> {}));
      return demo;
    } catch (IOException | RuntimeException e) {
      demo.close();
      throw e;
    }
  }

  /// The temporary directory, which ends with the demo.
  public Path directory() {
    return directory;
  }

  /// The first manager's API.
  public Path socket() {
    return socket(1);
  }

  /// Stops a node and its simulated containers without telling the others. Its state and its
  /// volumes stay.
  ///
  /// @throws IOException if it is the first node, which has the socket and the published ports
  public synchronized void kill(String name) throws IOException {
    int number = settings.stream().map(NodeSettings::hostname).toList().indexOf(name) + 1;
    if (number == 0 || number > daemons.size()) {
      throw new IOException(name + " is not a node of this demo");
    }
    if (number == 1) {
      throw new IOException(name + " serves this terminal and the ports; choose another node");
    }
    if (!killed.add(number)) {
      throw new IOException(name + " was killed already");
    }
    Optional.ofNullable(engines.get(name)).ifPresent(engine -> crashed.put(name, engine));
    daemon(number).close();
  }

  /// Starts the killed nodes again, and returns their names.
  public synchronized List<String> revive() throws IOException {
    var names = new ArrayList<String>();
    for (int number : List.copyOf(killed)) {
      daemons.set(number - 1, new Daemon(settings.get(number - 1)));
      killed.remove(number);
      names.add(settings.get(number - 1).hostname());
    }
    return names;
  }

  /// Gives the deployed services a made-up day of numbers and history, see [DemoNight]. Its older
  /// numbers are written in the background.
  ///
  /// @param front name of the service that gets the requests
  /// @param leaking name of the service whose update leaks memory
  public synchronized void makeUpPast(String front, String leaking) throws IOException {
    var leader =
        daemons.stream()
            .flatMap(daemon -> daemon.node().manager().stream())
            .filter(manager -> manager.group().isLeader())
            .findFirst()
            .orElseThrow(() -> new IOException("the demo swarm has no leader"));
    var state = leader.state();
    var night = new DemoNight(state, front, leaking, Instant.now(), ZoneId.systemDefault());
    var entries = new Timeline(state).backdated(night.begin(), night.entries());
    var stored =
        leader.submit("demo-night", new StoreResult(List.copyOf(entries)), Optional.empty());
    // The other managers get the numbers from this one, which cannot be killed.
    var store = daemon(1).node().manager().flatMap(ManagerAccess::stats).orElseThrow();
    night.writeRecent(store);
    await(stored, "given a past");
    Thread.ofPlatform()
        .daemon(true)
        .name("demo-night")
        .start(() -> {
          try {
            night.writeRest(store);
          } catch (IOException e) {
            System.getLogger(Demo.class.getName()).log(Level.DEBUG, "the demo has ended", e);
          }
        });
  }

  /// For a demo that has the whole screen: this process logs nothing any more, and until {@link
  /// #close} it contacts no CA and no webhook.
  public synchronized void isolateProcess() {
    isIsolated = true;
    DaemonLog.off();
    OutgoingHttp.refuseAll("the demo contacts nothing outside of this machine");
  }

  /// Node `number`, from 1: managers first.
  Daemon daemon(int number) {
    return daemons.get(number - 1);
  }

  /// Starts the first manager, and returns the address at which the others join it.
  ///
  /// @param onAnswering runs once the socket shows the swarm, while the node's agent still connects
  public synchronized String found(Runnable onAnswering) throws IOException {
    requireOpen();
    var node = add(1).node();
    var port = address();
    var init =
        node.init(
            new InitRequest(
                port, port, false, false, Optional.empty(), Optional.empty(), List.of(), 0, "", 0));
    awaitState(
        () -> init.isDone() || node.manager().flatMap(it -> it.state().cluster()).isPresent());
    onAnswering.run();
    await(init);
    return port;
  }

  /// Starts the other nodes, and returns once all are ready.
  public synchronized void grow(String managerAddress) throws IOException {
    requireOpen();
    var first = daemon(1);
    var tokens = tokens(first);
    var joins = new ArrayList<CompletableFuture<Void>>();
    for (int number = 2; number <= NODES; number++) {
      var own = address();
      var token = number <= MANAGERS ? tokens.manager() : tokens.worker();
      joins.add(
          add(number)
              .node()
              .join(
                  new JoinRequest(own, own, List.of(managerAddress), token, Optional.empty(), "")));
    }
    for (int number = 2; number <= NODES; number++) {
      try {
        await(joins.get(number - 2));
      } catch (IOException e) {
        // On a busy machine the wait of a join can end while the admitted node goes on starting.
        if (!new StateDirectory(settings.get(number - 1).state()).isMember()) {
          throw e;
        }
      }
    }
    awaitState(() -> first.node().manager().filter(Demo::isComplete).isPresent());
  }

  private void requireOpen() throws IOException {
    if (isClosed) {
      throw new IOException("the demo has ended");
    }
  }

  public boolean isClosed() {
    return isClosed;
  }

  private static void awaitState(BooleanSupplier isReached) throws IOException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STEP_SECONDS);
    while (!isReached.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IOException(
            "the demo's nodes did not all become ready in time; try again when this machine is less busy");
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }

  /// A node that has just joined has no name until its agent reports.
  private static boolean isComplete(ManagerAccess manager) {
    long ready =
        manager.state().nodes().values().stream()
            .filter(node -> node.status().state() == NodeState.READY && !node.hostname().isEmpty())
            .count();
    return ready == NODES && manager.group().quorum().voters() == MANAGERS;
  }

  private static JoinTokens tokens(Daemon daemon) throws IOException {
    return daemon
        .node()
        .manager()
        .flatMap(manager -> manager.state().cluster())
        .flatMap(Cluster::joinTokens)
        .orElseThrow(() -> new IOException("the demo's first manager has no tokens"));
  }

  private Daemon add(int number) throws IOException {
    var name = "node" + number;

    Function<String, Engine> engine =
        isDocker
            ? clusterId -> DockerEngine.ofEnvironment(clusterId + "-" + name)
            : _ -> simulatedEngine(name);
    // All nodes share this machine's ports: the first serves them for all.
    Function<String, Ingress> ingress =
        number > 1
            ? _ -> Ingress.NONE
            : id ->
                routes
                    .map(at -> IngressRuntime.withRoutes(id, at))
                    .orElseGet(() -> IngressRuntime.portable(id));
    settings.add(
        new NodeSettings(
            directory.resolve(name),
            socket(number),
            name,
            engine,
            isDocker ? DockerEngine.dialerOfEnvironment() : EngineDialer.NONE,
            ingress,
            (made, nodeId) ->
                made instanceof EmbeddedEngine simulated
                    ? simulated.overlay()
                    : bridges.orElseThrow().of(nodeId),
            version,
            CaConfig.MIN_EXPIRY,
            commands,
            () -> {},
            Optional.empty(),
            () -> true));
    var daemon = new Daemon(settings.getLast());
    daemons.add(daemon);
    return daemon;
  }

  private Engine simulatedEngine(String name) {
    var before = crashed.remove(name);
    var engine = before == null ? new EmbeddedEngine(name, version, ports) : before.restarted();
    engines.put(name, engine);
    return engine;
  }

  Path socket(int number) {
    return directory.resolve("node" + number + ".sock");
  }

  /// A loopback address whose port, and the manager group's that goes with it, are free. Below the
  /// ports that systems give to outgoing connections: one of those could take the port of a node
  /// that is away for a moment.
  static String address() throws IOException {
    var loopback = InetAddress.getLoopbackAddress();
    for (int attempt = 0; attempt < 100; attempt++) {
      int swarm = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
      if (isFree(swarm, loopback) && isFree(Addresses.raftPort(swarm), loopback)) {
        return loopback.getHostAddress() + ":" + swarm;
      }
    }
    throw new IOException("no free ports on loopback");
  }

  private static boolean isFree(int port, InetAddress address) {
    try (var _ = new ServerSocket(port, 1, address)) {
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  private static <T> T await(CompletableFuture<T> step) throws IOException {
    return await(step, "formed");
  }

  private static <T> T await(CompletableFuture<T> step, String what) throws IOException {
    try {
      return step.get(STEP_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the demo swarm could not be " + what + ": " + Failures.message(e), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /// Ends all nodes and their containers, and removes what they kept. It waits for nodes that are
  /// starting, because they would write into the removed directory.
  @Override
  public void close() throws IOException {
    isClosed = true;
    stopNodes();
  }

  private synchronized void stopNodes() throws IOException {
    if (isDocker) {
      // Real containers outlive this process, unless every node leaves the swarm.
      var leaving = daemons.stream().map(daemon -> daemon.node().leave(true)).toList();
      for (var left : leaving) {
        await(left, "left");
      }
    }
    for (int number = 1; number <= daemons.size(); number++) {
      if (!killed.contains(number)) {
        daemon(number).close();
      }
    }
    killed.clear();
    daemons.clear();
    if (isIsolated) {
      // A prompt that has started the demo goes on, and may have to download.
      OutgoingHttp.allowAll();
    }
    bridges.ifPresent(SharedBridges::close);
    Directories.deleteTree(directory);
  }

  private void closeAtExit() {
    try {
      close();
    } catch (IOException e) {
      System.getLogger(Demo.class.getName()).log(Level.WARNING, "left behind: " + directory, e);
    }
  }
}
