package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.Failures;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineNames;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskNetworks.NetworkAddress;
import skep.cluster.loop.EventLoop;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.overlay.Overlay;
import skep.cluster.overlay.OwnAddress;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.plan.NodeNetworks;
import skep.core.overlay.plan.OverlayPlan;
import skep.core.overlay.plan.OverlayPlan.NetworkSteps;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.plan.Underlay;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.core.overlay.table.PathPing;
import skep.model.HostRouting;
import skep.model.ModelJson;
import skep.model.NodeDescription;
import skep.model.Task;

/// The overlay networks of a Linux host, built with `ip`, `bridge`, `nft` and the container engine.
/// They stay when the daemon ends. Needs root.
public final class LinuxOverlay implements Overlay, AutoCloseable {
  /// Created by the service `skep-netns`, or here when systemd does not run the daemon.
  public static final Path NAMESPACE = Path.of("/run/netns/skep");

  /// Name of the file in the state directory.
  public static final String FILE = "overlay.json";

  static final String CLIENTS_FILE = "overlay-clients.json";

  private static final System.Logger LOG = System.getLogger(LinuxOverlay.class.getName());

  /// How often the networks are checked for parts that were removed.
  private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(10);

  /// A table usually arrives before the tasks that need it. This is the wait for one that is late.
  private static final Duration TABLE_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration PART = Duration.ofSeconds(3);
  private static final int ENGINE_SECONDS = 15;

  private final Engine engine;
  private final String nodeId;
  private final Path kept;
  private final Runnable ensureStandby;
  private final CompletableFuture<Throwable> failed = new CompletableFuture<>();
  private final ThreadLoop loop = new ThreadLoop("skep-overlay", bug -> failed.complete(bug));
  private final NetworkServices services;
  private final WireGuard wireGuard = new WireGuard();
  private final PortTunnel portTunnel = new PortTunnel();
  private final PlainContainers plain;
  private final List<PeerPings> pings;
  private volatile BiConsumer<List<PathPing>, Boolean> whenPinged = (_, _) -> {};

  /// False until the first table arrives, and after each loss of the leader.
  private volatile boolean hasLeader;

  private volatile Runnable whenDataPathChanges = () -> {};
  private volatile List<String> underlayAddresses = List.of();
  private volatile Underlay underlay = Underlay.UNKNOWN;

  /// See {@link HostRouting#bridgeMtus}.
  private volatile SortedMap<String, Integer> bridgeMtus = new TreeMap<>();

  /// See {@link HostRouting#subnets}.
  private volatile List<String> subnets = List.of();

  /// Tables that arrived while another was applied. Only the last is applied, for all of them.
  private final List<CompletableFuture<SortedMap<String, String>>> pendingResults =
      new ArrayList<>();

  private Optional<OverlayTable> next = Optional.empty();

  // On the loop only.
  private final List<Waiting> waiting = new ArrayList<>();
  private OverlayTable table = OverlayTable.EMPTY;
  private SortedMap<String, String> problems = new TreeMap<>();

  /// Faults in the services of existing networks, as returned by {@link NetworkServices#serve}.
  private SortedMap<String, String> unserved = new TreeMap<>();

  /// All problems as last reported.
  private SortedMap<String, String> reportedProblems = new TreeMap<>();

  private volatile Consumer<SortedMap<String, String>> whenProblemsChange = _ -> {};
  private Optional<EventLoop.Timer> repairTimer = Optional.empty();
  private boolean hasChecked;
  private boolean isPrepared;

  /// Whether the kernel has taken the standby resolver's rules; empty: not tried yet.
  private Optional<Boolean> hasStandbyRules = Optional.empty();

  /// Whether the node has no networks and no remains of any.
  private boolean isClean;

  /// Whether something may remain: a network that must be removed still has containers.
  private boolean isRemoving;

  /// A task whose networks are not in the table yet.
  private record Waiting(Task task, CompletableFuture<TaskNetworks> result) {}

  /// @param kept file of the last table, so that a node has its networks even if it starts while
  ///   the swarm has no leader
  /// @param ensureStandby starts the process of the {@link StandbyResolver} unless it runs
  public LinuxOverlay(Engine engine, String nodeId, Path kept, Runnable ensureStandby) {
    this.ensureStandby = ensureStandby;
    this.engine = engine;
    this.nodeId = nodeId;
    this.kept = kept;
    this.services =
        new NetworkServices(nodeId, NAMESPACE, kept.resolveSibling(CLIENTS_FILE), loop::fail);
    this.plain = new PlainContainers(engine, nodeId, loop, () -> whenDataPathChanges.run());
    Function<String, Optional<Boolean>> answers =
        ip -> OverlayProbes.answers(NAMESPACE, ip, PeerPings.TIMEOUT);
    this.pings =
        List.of(new PeerPings(nodeId, false, answers), new PeerPings(nodeId, true, answers));
    var last = kept();
    last.ifPresent(plain::resume);
    loop.execute(() -> last.ifPresent(this::resume));
  }

  /// The last table of the previous daemon.
  private Optional<OverlayTable> kept() {
    if (Files.exists(kept)) {
      try {
        return Optional.of(ModelJson.read(OverlayTable.class, Files.readAllBytes(kept)));
      } catch (IOException | IllegalArgumentException damaged) {
        LOG.log(Level.WARNING, "networks wait for a manager: " + kept, damaged);
      }
    }
    return Optional.empty();
  }

  private void resume(OverlayTable last) {
    services.resume(last);
    serve(last, () -> {});
  }

  /// Not forced to disk, because the managers have the same data.
  private void keep() {
    try {
      if (table.isEmpty()) {
        Files.deleteIfExists(kept);
        return;
      }
      AtomicFile.at(kept).permissionsByUmask().unsynced().write(ModelJson.bytes(table));
    } catch (IOException e) {
      LOG.log(Level.WARNING, "the table of networks could not be saved: " + e);
    }
  }

  /// Checks the host at each call, because a new unit or package changes the result.
  @Override
  public Optional<NodeDescription.DataPath> dataPath() {
    boolean hasNamespace = Files.exists(NAMESPACE) || !isUnderSystemd();
    boolean hasTools =
        Stream.of("ip", "bridge", "nft", "nsenter", "sysctl").allMatch(LinuxOverlay::isInstalled);
    return hasNamespace && hasTools
        ? Optional.of(
            new NodeDescription.DataPath(
                "",
                underlay.mtu(),
                wireGuard.publicKey(),
                plain.attached(),
                wireGuard.isInKernel(),
                portTunnel.isUp(),
                Optional.of(
                    new HostRouting(underlay.routes(), underlay.sources(), bridgeMtus, subnets))))
        : Optional.empty();
  }

  static boolean isUnderSystemd() {
    return System.getenv("INVOCATION_ID") != null;
  }

  static boolean isInstalled(String program) {
    return Stream.of("/usr/sbin", "/sbin", "/usr/bin", "/bin")
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  @Override
  public void underlayAddresses(List<String> addresses) {
    underlayAddresses = List.copyOf(addresses);
    // The node's first description has its routes: a network may be created right after it joins.
    if (underlay.mtu() == 0) {
      underlay = UnderlayReader.read(addresses);
    }
  }

  private void readUnderlay() {
    var addresses = new ArrayList<>(underlayAddresses);
    table.nodes().forEach(node -> addresses.add(node.address()));
    var now = UnderlayReader.read(addresses);
    if (!now.equals(underlay)) {
      underlay = now;
      whenDataPathChanges.run();
    }
  }

  /// Reports the subnets of the table's networks and of these.
  private void reportSubnets(Collection<BridgeNetwork> inEngine) {
    var now = new TreeSet<String>();
    table.networks().forEach(it -> it.settings().subnets().forEach(own -> now.add(own.subnet())));
    inEngine.forEach(it -> it.subnets().forEach(own -> now.add(own.subnet())));
    if (!List.copyOf(now).equals(subnets)) {
      subnets = List.copyOf(now);
      whenDataPathChanges.run();
    }
  }

  private void reportBridgeMtus(NodeNetworks has) {
    var now = new TreeMap<String, Integer>();
    table.networks().stream()
        .filter(network -> !network.settings().isMtuStored())
        .forEach(network -> now.put(network.id(), has.mtu(network)));
    if (!now.equals(bridgeMtus)) {
      bridgeMtus = now;
      whenDataPathChanges.run();
    }
  }

  @Override
  public CompletableFuture<SortedMap<String, String>> serve(OverlayTable given) {
    var result = new CompletableFuture<SortedMap<String, String>>();
    hasLeader = true;
    synchronized (pendingResults) {
      next = Optional.of(given);
      pendingResults.add(result);
    }
    loop.execute(this::serveNext);
    return result;
  }

  private void serveNext() {
    var waitingForIt = new ArrayList<CompletableFuture<SortedMap<String, String>>>();
    Optional<OverlayTable> given;
    synchronized (pendingResults) {
      given = next;
      next = Optional.empty();
      waitingForIt.addAll(pendingResults);
      pendingResults.clear();
    }
    given.ifPresent(
        latest ->
            serve(
                latest,
                () -> {
                  keep();
                  reportedProblems = allProblems();
                  waitingForIt.forEach(result -> result.complete(reportedProblems));
                }));
  }

  private SortedMap<String, String> allProblems() {
    var all = new TreeMap<>(unserved);
    all.putAll(problems);
    return all;
  }

  /// Call after the table has been saved: the standby resolver serves that file.
  private void keepStandby() {
    if (table.networks().isEmpty() || !isPrepared) {
      return;
    }
    if (hasStandbyRules.isEmpty()) {
      var loaded = StandbyResolver.loadRules();
      hasStandbyRules = Optional.of(loaded.isOk());
      if (!loaded.isOk()) {
        LOG.log(Level.WARNING, "lookups will wait while this daemon restarts: " + loaded.why());
      }
    }
    if (hasStandbyRules.get() && Files.exists(kept)) {
      ensureStandby.run();
    }
  }

  private void checkAndRepair() {
    keepStandby();
    unserved = services.repair(hasLeader);
    Thread.ofVirtual().name("skep-pings").start(pingRound(table));
    plain.scan(table);
    var now = allProblems();
    if (!now.equals(reportedProblems)) {
      reportedProblems = now;
      whenProblemsChange.accept(now);
    }
  }

  private Runnable pingRound(OverlayTable now) {
    return () -> {
      var results = pings.stream().flatMap(each -> each.round(now).stream()).toList();
      if (!results.isEmpty()) {
        boolean isSilent = results.stream().noneMatch(PathPing::isAnswered);
        whenPinged.accept(results, isSilent && BridgedPackets.lacksDockerRules());
      }
    };
  }

  @Override
  public void onProblems(Consumer<SortedMap<String, String>> listener) {
    whenProblemsChange = listener;
  }

  private void serve(OverlayTable given, Runnable whenDone) {
    var before = table;
    table = given.of(nodeId);
    Runnable served =
        () -> {
          unserved = services.serve(table);
          plain.follow(table);
          whenDone.run();
          var ready = waiting.stream().filter(each -> isKnown(each.task())).toList();
          waiting.removeAll(ready);
          ready.forEach(each -> result(each.task(), each.result()));
        };
    // Changes of tasks alone need no change of the devices or of the standby resolver.
    if (hasChecked && problems.isEmpty() && !isRemoving && isBuiltAlike(before, table)) {
      served.run();
    } else {
      build(
          () -> {
            served.run();
            keepStandby();
          });
    }
  }

  private static boolean isBuiltAlike(OverlayTable one, OverlayTable other) {
    return one.nodes().equals(other.nodes())
        && one.networks().size() == other.networks().size()
        && one.networks().stream()
            .allMatch(
                network ->
                    other
                        .network(network.id())
                        .filter(now -> now.settings().equals(network.settings()))
                        .filter(now -> now.members().equals(network.members()))
                        .isPresent());
  }

  @Override
  public CompletableFuture<TaskNetworks> join(Task task) {
    if (task.networks().isEmpty()) {
      return CompletableFuture.completedFuture(TaskNetworks.NONE);
    }
    var result = new CompletableFuture<TaskNetworks>();
    loop.execute(
        () -> {
          if (isKnown(task) && isBuilt(task)) {
            result(task, result);
            return;
          }
          if (isKnown(task)) {
            build(
                () -> {
                  unserved = services.serve(table);
                  result(task, result);
                });
            return;
          }
          var late = new Waiting(task, result);
          waiting.add(late);
          var _ =
              loop.schedule(
                  TABLE_TIMEOUT,
                  () -> {
                    if (waiting.remove(late)) {
                      result(task, result);
                    }
                  });
        });
    return result;
  }

  /// Whether the task's networks are there as far as one scan of the host's interfaces shows: a
  /// network that somebody pruned has lost its bridge. The rest is checked every 10 s.
  private boolean isBuilt(Task task) {
    return hasChecked
        && problems.isEmpty()
        && task.networks().stream()
            .flatMap(each -> table.network(each.network().id()).stream())
            .allMatch(network -> hasInterface(network.settings().bridge()));
  }

  private static boolean hasInterface(String name) {
    try {
      return NetworkInterface.getByName(name) != null;
    } catch (SocketException unknown) {
      return false;
    }
  }

  private boolean isKnown(Task task) {
    return task.networks().stream()
        .allMatch(each -> table.network(each.network().id()).isPresent());
  }

  private void result(Task task, CompletableFuture<TaskNetworks> result) {
    var attachments = new ArrayList<NetworkAddress>();
    var servers = new ArrayList<String>();
    for (var attachment : task.networks()) {
      var id = attachment.network().id();
      var network = table.network(id);
      if (network.isEmpty() || problems.containsKey(id) || unserved.containsKey(id)) {
        var unknown = "network " + id + " is not known on this node";
        result.completeExceptionally(
            EngineException.refused(problems.getOrDefault(id, unserved.getOrDefault(id, unknown))));
        return;
      }
      attachments.add(
          new NetworkAddress(
              network.get().name(),
              attachment.addresses().stream().map(at -> at.replaceFirst("/.*", "")).toList(),
              network.get().settings().isInternal(),
              EngineNames.inSwarmNetwork(task, id)));
      network.get().member(nodeId).stream()
          .flatMap(self -> self.legs().stream().limit(1))
          .forEach(servers::add);
    }
    boolean isInternal =
        attachments.stream().allMatch(NetworkAddress::isInternal)
            && task.spec().localNetworks().isEmpty()
            && task.endpoint().ports().isEmpty();
    try {
      services.joined(task, isInternal);
      result.complete(
          new TaskNetworks(attachments, servers.stream().limit(1).toList(), OwnAddress.of(task)));
    } catch (EngineException refused) {
      result.completeExceptionally(refused);
    }
  }

  @Override
  public CompletableFuture<Void> connect(Connection connection) {
    return attachments().thenCompose(it -> engine.connect(it.toConnect(connection)));
  }

  @Override
  public CompletableFuture<Void> disconnect(Connection connection, boolean isForced) {
    return attachments().thenCompose(it -> engine.disconnect(it.named(connection), isForced));
  }

  private CompletableFuture<Attachments> attachments() {
    return CompletableFuture.supplyAsync(() -> new Attachments(table, nodeId), loop);
  }

  @Override
  public void leaderLost() {
    hasLeader = false;
  }

  @Override
  public void onPings(BiConsumer<List<PathPing>, Boolean> listener) {
    whenPinged = listener;
  }

  @Override
  public void onDataPath(Runnable listener) {
    whenDataPathChanges = listener;
  }

  @Override
  public void onFailure(Consumer<Throwable> owner) {
    var _ = failed.thenAccept(owner);
  }

  @Override
  public boolean hasFailed() {
    return loop.hasFailed();
  }

  @Override
  public void close() {
    loop.close();
    services.close();
    plain.close();
  }

  /// Compares the networks with the table and repairs them. Without networks, one check is enough.
  private void build(Runnable whenDone) {
    readUnderlay();
    if (table.isEmpty() && isClean) {
      repair();
      whenDone.run();
    } else {
      build(new TreeMap<>(), whenDone);
    }
  }

  /// Works in parts, because a hundred networks take longer than one task of the loop may.
  ///
  /// @param found problems of the networks that were tried so far, by id
  private void build(Map<String, String> found, Runnable whenDone) {
    long begun = System.nanoTime();
    isRemoving = false;
    try {
      var has = scan();
      reportBridgeMtus(has);
      reportSubnets(has.bridges().values());
      hasChecked = true;
      var tunnel =
          wireGuard.publicKey().isEmpty() ? Optional.<Tunnel>empty() : Tunnel.of(table, nodeId);
      if (!table.networks().isEmpty() || tunnel.isPresent()) {
        prepareNamespace();
      }
      var plan = OverlayPlan.of(table, nodeId, has, underlay);
      if (!plan.networks().isEmpty()) {
        services.rebuilt();
      }
      if (!plan.networks().isEmpty() || plan.rules().isPresent()) {
        LOG.log(Level.DEBUG, () -> "networks:\n" + plan);
      }
      // Before the devices, so that no packet of another host gets in.
      plan.rules()
          .ifPresent(rules -> done(Subprocess.system("nft", "-f", "-").input(rules.text()).run()));
      wireGuard.serve(tunnel, has.legs().containsKey(WireGuard.DEVICE));
      servePorts(tunnel);
      for (var steps : plan.networks()) {
        if (found.containsKey(steps.networkId())) {
          continue;
        }
        if (System.nanoTime() - begun > PART.toNanos()) {
          loop.execute(() -> build(found, whenDone));
          return;
        }
        carryOut(steps).ifPresent(why -> found.put(steps.networkId(), why));
      }
    } catch (CannotException e) {
      table.networks().forEach(network -> found.put(network.id(), e.getMessage()));
      if (table.networks().isEmpty()) {
        LOG.log(Level.WARNING, "the tunnel for published ports: " + e.getMessage());
      }
      isRemoving = true;
    }
    found.forEach(
        (id, why) -> {
          if (!why.equals(problems.get(id))) {
            LOG.log(Level.WARNING, "network %s: %s".formatted(name(id), why));
          }
        });
    problems = new TreeMap<>(found);
    if (table.networks().isEmpty()) {
      BridgedPackets.acceptNoMore();
    } else {
      BridgedPackets.accept();
    }
    if (!isRemoving) {
      reportSubnets(List.of());
    }
    isClean = table.isEmpty() && found.isEmpty() && !isRemoving;
    repair();
    whenDone.run();
  }

  private void servePorts(Optional<Tunnel> tunnel) {
    boolean wasUp = portTunnel.isUp();
    portTunnel.serve(table.node(nodeId).filter(OverlayNode::hasPortTunnel).isPresent(), tunnel);
    if (portTunnel.isUp() != wasUp) {
      whenDataPathChanges.run();
    }
  }

  private String name(String id) {
    return table.network(id).map(network -> network.name()).orElse(id);
  }

  private void repair() {
    repairTimer.ifPresent(EventLoop.Timer::cancel);
    // Without networks, this only reads the routes.
    repairTimer =
        Optional.of(
            loop.schedule(REPAIR_INTERVAL, () -> build(isClean ? () -> {} : this::checkAndRepair)));
  }

  private NodeNetworks scan() {
    // Answers while the programs run.
    var bridges = engine.networks();
    var host =
        Subprocess.system("ip", "-o", "-d", "-batch", "-").input("link show\naddr show\n").run();
    if (!isInstalled("ip") && table.networks().isEmpty()) {
      // Without iproute2, nothing was ever built.
      return NodeNetworks.parse(ask(bridges), "", "", "", "");
    }
    var fdb = done(Subprocess.system("bridge", "fdb", "show").run());
    deleteStaleEntries(fdb);
    return NodeNetworks.parse(
        ask(bridges),
        done(host),
        fdb,
        Files.exists(NAMESPACE) ? done(inside("", "ip", "-o", "addr", "show")) : "",
        OverlayPlan.Rules.versionOf(nftTable("bridge skep"), nftTable("inet skep_vxlan")));
  }

  /// Empty if it does not exist. One table at a time: nft 1.0.6 finds only the last of several.
  private static String nftTable(String name) {
    return Subprocess.system("nft", "list table " + name).run().stdout();
  }

  /// A failure is not a problem: an entry may have expired or been learned again meanwhile.
  private void deleteStaleEntries(String fdb) {
    var lines = OverlayPlan.staleEntries(table, fdb);
    if (!lines.isEmpty()) {
      Subprocess.system("bridge", "-force", "-batch", "-")
          .input(String.join("\n", lines) + "\n")
          .run();
    }
  }

  private void prepareNamespace() {
    if (Files.exists(NAMESPACE) && isPrepared) {
      return;
    }
    if (!Files.exists(NAMESPACE) && isUnderSystemd()) {
      throw new CannotException(
          "this host's systemd unit is from a skep without networks:"
              + " run `skep bootstrap apply`, or here `sudo skep install --service`");
    }
    if (!Files.exists(NAMESPACE)) {
      done(Subprocess.system("ip", "netns", "add", "skep").run());
    }
    done(inside("link set lo up\n", "ip", "-batch", "-"));
    done(NodeNamespace.configure(NAMESPACE));
    isPrepared = true;
    hasStandbyRules = Optional.empty();
  }

  /// @return the reason if a step failed
  private Optional<String> carryOut(NetworkSteps steps) {
    if (!steps.problem().isEmpty()) {
      return Optional.of(steps.problem());
    }
    try {
      if (steps.remove().isPresent() && !isRemoved(steps.remove().get())) {
        return Optional.empty();
      }
      steps.create().ifPresent(network -> ask(engine.createNetwork(network)));
      batch(steps.host(), input -> Subprocess.system("ip", "-batch", "-").input(input).run());
      batch(steps.peers(), input -> Subprocess.system("bridge", "-batch", "-").input(input).run());
      batch(steps.inside(), input -> inside(input, "ip", "-batch", "-"));
      return Optional.empty();
    } catch (CannotException e) {
      return Optional.of(e.getMessage());
    }
  }

  /// Removes a network; one with containers is retried later.
  private boolean isRemoved(BridgeNetwork network) {
    try {
      ask(engine.removeNetwork(network));
      return true;
    } catch (CannotException inUse) {
      LOG.log(Level.DEBUG, () -> "network " + network.name() + " stays: " + inUse.getMessage());
      isRemoving = true;
      return false;
    }
  }

  private interface Batch {
    ProcessResult run(String input);
  }

  private static void batch(List<String> lines, Batch batch) {
    if (!lines.isEmpty()) {
      done(batch.run(String.join("\n", lines) + "\n"));
    }
  }

  /// Runs a command in the network namespace.
  static ProcessResult inside(String input, String... words) {
    var command = new ArrayList<>(List.of("nsenter", "--net=" + NAMESPACE));
    command.addAll(List.of(words));
    return Subprocess.system(command).input(input).run();
  }

  /// @return the output of the command
  static String done(ProcessResult result) {
    if (!result.isOk()) {
      throw new CannotException(result.why());
    }
    return result.stdout();
  }

  private static <T> T ask(CompletableFuture<T> call) {
    try {
      return call.copy().orTimeout(ENGINE_SECONDS, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      var cause = e.getCause() == null ? e : e.getCause();
      throw new CannotException(
          cause.getMessage() == null
              ? "the container engine does not answer"
              : Failures.message(cause));
    }
  }

  /// A command or the engine failed; the message is its own.
  private static final class CannotException extends RuntimeException {
    private static final long serialVersionUID = 1;

    CannotException(String why) {
      super(why);
    }

    @Override
    public String getMessage() {
      return String.valueOf(super.getMessage());
    }
  }
}
