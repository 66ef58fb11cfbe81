package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import skep.base.AtomicFile;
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
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealedFile;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.PathPing;
import skep.model.ModelJson;
import skep.model.NodeDescription;
import skep.model.Task;

/// Provides the overlay networks of a Linux host. The daemon must run as root.
///
/// The agent calls [#serve] with each overlay table from the leader, and [#join] before it creates
/// a task's container. This class has [OverlayBuilder] set up the devices, and then passes the
/// table to [NetworkServices] for DNS and virtual addresses, and to [PlainContainers] for
/// containers that are not tasks.
///
/// - Tables and joins are processed on the overlay's own event loop. Any thread may call the public
///   methods.
/// - If several tables arrive while the loop is busy, only the latest table is applied.
/// - The applied table is saved to a file, so a node restores its networks even if it starts while
///   the swarm has no leader.
/// - The networks are checked and repaired every [#REPAIR_INTERVAL].
/// - The networks stay in the kernel when the daemon exits.
public final class LinuxOverlay implements Overlay, AutoCloseable {
  /// skep's network namespace. The systemd service `skep-netns` creates the namespace, or
  /// [OverlayBuilder] creates it if the daemon does not run under systemd.
  public static final Path NAMESPACE = Path.of("/run/netns/skep");

  /// The name of the file in the state directory that holds the last overlay table.
  public static final String FILE = "overlay.json";

  /// The name of the file in the state directory that holds the tunnel's private key.
  static final String KEY_FILE = "tunnel-key";

  static final String CLIENTS_FILE = "overlay-clients.json";

  private static final System.Logger LOG = System.getLogger(LinuxOverlay.class.getName());

  /// How often the networks are checked for parts that were removed.
  private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(10);

  /// How long a task waits for a table that contains its networks. The table usually arrives before
  /// the task.
  private static final Duration TABLE_TIMEOUT = Duration.ofSeconds(10);

  private final Engine engine;
  private final String nodeId;
  private final Path tableFile;
  private final Runnable ensureStandby;
  private final CompletableFuture<Throwable> failed = new CompletableFuture<>();
  private final ThreadLoop loop = new ThreadLoop("skep-overlay", bug -> failed.complete(bug));
  private final NetworkServices services;
  private final WireGuard wireGuard = new WireGuard();
  private final OverlayBuilder builder;
  private final PlainContainers plain;
  private final List<PeerPings> pings;
  private volatile BiConsumer<List<PathPing>, Boolean> whenPinged = (_, _) -> {};

  /// False until the first table arrives, and after each loss of the leader.
  private volatile boolean hasLeader;

  private volatile Runnable whenDataPathChanges = () -> {};

  /// The futures of all [#serve] calls that the loop has not handled yet. Applying the latest table
  /// completes all of these futures. This list is also the lock for [#next].
  private final List<CompletableFuture<SortedMap<String, String>>> pendingResults =
      new ArrayList<>();

  private Optional<OverlayTable> next = Optional.empty();

  // The tables, problems, waiting tasks and timer below are used only on the loop.
  private final List<Waiting> waiting = new ArrayList<>();
  private OverlayTable table = OverlayTable.EMPTY;

  /// The DNS and load-balancing problems of existing networks, as returned by
  /// [NetworkServices#serve].
  private SortedMap<String, String> serviceProblems = new TreeMap<>();

  /// All problems as last reported.
  private SortedMap<String, String> reportedProblems = new TreeMap<>();

  private volatile Consumer<SortedMap<String, String>> whenProblemsChange = _ -> {};
  private Optional<EventLoop.Timer> repairTimer = Optional.empty();

  /// A task whose networks are not in the table yet.
  private record Waiting(Task task, CompletableFuture<TaskNetworks> result) {}

  /// Creates the overlay. [#sealWith] begins to restore the networks of the saved table.
  ///
  /// @param tableFile the file in which the last table is saved
  /// @param ensureStandby starts the [StandbyResolver] process unless that process is already
  ///   running
  public LinuxOverlay(Engine engine, String nodeId, Path tableFile, Runnable ensureStandby) {
    this.ensureStandby = ensureStandby;
    this.engine = engine;
    this.nodeId = nodeId;
    this.tableFile = tableFile;
    this.services =
        new NetworkServices(nodeId, NAMESPACE, tableFile.resolveSibling(CLIENTS_FILE), loop::fail);
    this.builder =
        new OverlayBuilder(
            engine,
            nodeId,
            loop,
            wireGuard,
            () -> table,
            services::rebuilt,
            () -> whenDataPathChanges.run());
    this.plain = new PlainContainers(engine, nodeId, loop, () -> whenDataPathChanges.run());
    Function<String, Optional<Boolean>> answers =
        ip -> OverlayProbes.answers(NAMESPACE, ip, OverlayProbes.SMALL_PACKET, PeerPings.TIMEOUT);
    this.pings =
        List.of(new PeerPings(nodeId, false, answers), new PeerPings(nodeId, true, answers));
  }

  @Override
  public void sealWith(DataKeys keys) {
    wireGuard.keepKeyIn(
        new SealedFile(tableFile.resolveSibling(KEY_FILE), keys, "skep tunnel key"));
    var last = loadTable();
    last.ifPresent(plain::resume);
    loop.execute(() -> last.ifPresent(this::resume));
  }

  @Override
  public void reseal() throws IOException {
    wireGuard.reseal();
  }

  /// Reads the table that the previous daemon saved.
  private Optional<OverlayTable> loadTable() {
    if (Files.exists(tableFile)) {
      try {
        return Optional.of(ModelJson.read(OverlayTable.class, Files.readAllBytes(tableFile)));
      } catch (IOException | IllegalArgumentException damaged) {
        LOG.log(Level.WARNING, "networks wait for a manager: " + tableFile, damaged);
      }
    }
    return Optional.empty();
  }

  private void resume(OverlayTable last) {
    services.resume(last);
    serve(last, () -> {});
  }

  /// Saves the current table. The file is not synced to disk, because the managers have the same
  /// data.
  private void saveTable() {
    try {
      if (table.isEmpty()) {
        Files.deleteIfExists(tableFile);
        return;
      }
      AtomicFile.at(tableFile).permissionsByUmask().unsynced().write(ModelJson.bytes(table));
    } catch (IOException e) {
      LOG.log(Level.WARNING, "the table of networks could not be saved: " + e);
    }
  }

  @Override
  public Optional<NodeDescription.DataPath> dataPath() {
    return builder.dataPath(plain::attached);
  }

  @Override
  public void underlayAddresses(List<String> addresses) {
    builder.underlayAddresses(addresses);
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
    given.ifPresent(latest ->
        serve(
            latest,
            () -> {
              saveTable();
              reportedProblems = allProblems();
              waitingForIt.forEach(result -> result.complete(reportedProblems));
            }));
  }

  private SortedMap<String, String> allProblems() {
    var all = new TreeMap<>(serviceProblems);
    all.putAll(builder.problems());
    return all;
  }

  /// Starts the standby resolver if the node has networks. Call this method after the table has
  /// been saved, because the standby resolver reads the saved file.
  private void ensureStandbyResolver() {
    if (!table.networks().isEmpty() && builder.ensureStandbyRules() && Files.exists(tableFile)) {
      ensureStandby.run();
    }
  }

  private void checkAndRepair() {
    ensureStandbyResolver();
    serviceProblems = services.repair(hasLeader);
    startPings();
    plain.scan(table);
    var now = allProblems();
    if (!now.equals(reportedProblems)) {
      reportedProblems = now;
      whenProblemsChange.accept(now);
    }
  }

  private void startPings() {
    var now = table;
    var tested = builder.isTestingTunnel() ? Tunnel.of(now, nodeId) : Optional.<Tunnel>empty();
    Thread.ofVirtual()
        .name("skep-pings")
        .start(() -> {
          var results = pings.stream().flatMap(each -> each.round(now).stream()).toList();
          if (!results.isEmpty()) {
            // Only the pings of networks pass Docker's rules.
            var bridged = results.stream().filter(ping -> !ping.networkId().isEmpty()).toList();
            boolean isSilent =
                !bridged.isEmpty() && bridged.stream().noneMatch(PathPing::isAnswered);
            whenPinged.accept(results, isSilent && BridgedPackets.lacksDockerRules());
          }
          tested.ifPresent(this::testTunnel);
        });
  }

  private void testTunnel(Tunnel tunnel) {
    var report = OverlayProbes.tunnel(NAMESPACE, tunnel);
    loop.execute(() -> {
      if (builder.isTestingTunnel()) {
        builder.reportTunnel(report);
      }
    });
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
          serviceProblems = services.serve(table);
          plain.follow(table);
          whenDone.run();
          if (!peers(before).containsAll(peers(table))
              || !before.nodes().containsAll(table.nodes())) {
            // The deployment or the switch that has brought a new peer is waiting to learn whether
            // its path works.
            startPings();
          }
          var ready = waiting.stream().filter(each -> isKnown(each.task())).toList();
          waiting.removeAll(ready);
          ready.forEach(each -> completeJoin(each.task(), each.result()));
        };
    // If only tasks have changed, the devices and the standby resolver can stay as they are.
    if (builder.isBuilt() && !builder.isRemoving() && needsSameDevices(before, table)) {
      served.run();
    } else {
      build(() -> {
        served.run();
        ensureStandbyResolver();
      });
    }
  }

  private static List<String> peers(OverlayTable table) {
    return table.networks().stream()
        .flatMap(network ->
            network.members().stream()
                .map(it -> it.nodeId() + " " + network.settings().isEncrypted()))
        .distinct()
        .toList();
  }

  private static boolean needsSameDevices(OverlayTable one, OverlayTable other) {
    return one.nodes().equals(other.nodes())
        && one.networks().size() == other.networks().size()
        && one.networks().stream()
            .allMatch(network ->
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
    loop.execute(() -> {
      if (isKnown(task) && isBuilt(task)) {
        completeJoin(task, result);
        return;
      }
      if (isKnown(task)) {
        build(() -> {
          serviceProblems = services.serve(table);
          completeJoin(task, result);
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
                  completeJoin(task, result);
                }
              });
    });
    return result;
  }

  /// Returns whether the task's networks appear to exist. Only their bridges are checked, which
  /// detects a network that a user has pruned. The periodic repair checks everything else.
  private boolean isBuilt(Task task) {
    return builder.isBuilt()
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

  /// Completes `result` with the task's network attachments, or fails `result` if one of the
  /// networks is unknown or has a problem.
  private void completeJoin(Task task, CompletableFuture<TaskNetworks> result) {
    var problems = builder.problems();
    var attachments = new ArrayList<NetworkAddress>();
    var servers = new ArrayList<String>();
    for (var attachment : task.networks()) {
      var id = attachment.network().id();
      var network = table.network(id);
      if (network.isEmpty() || problems.containsKey(id) || serviceProblems.containsKey(id)) {
        var unknown = "network " + id + " is not known on this node";
        result.completeExceptionally(
            EngineException.refused(
                problems.getOrDefault(id, serviceProblems.getOrDefault(id, unknown))));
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

  /// Builds the networks of the current table, restarts the repair timer, and then runs `whenDone`.
  private void build(Runnable whenDone) {
    builder.build(() -> {
      scheduleRepair();
      whenDone.run();
    });
  }

  private void scheduleRepair() {
    repairTimer.ifPresent(EventLoop.Timer::cancel);
    // On a node without networks, the periodic build only reads the host's routes.
    repairTimer =
        Optional.of(
            loop.schedule(
                REPAIR_INTERVAL, () -> build(builder.isClean() ? () -> {} : this::checkAndRepair)));
  }
}
