package skep.cluster.overlay.linux;

import static skep.cluster.overlay.linux.HostCommands.awaitEngine;
import static skep.cluster.overlay.linux.HostCommands.isInstalled;
import static skep.cluster.overlay.linux.HostCommands.isUnderSystemd;
import static skep.cluster.overlay.linux.HostCommands.requireSuccess;
import static skep.cluster.overlay.linux.HostCommands.runInNamespace;
import static skep.cluster.overlay.linux.LinuxOverlay.NAMESPACE;

import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.cluster.engine.Engine;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.linux.HostCommands.HostCommandException;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.plan.NodeNetworks;
import skep.core.overlay.plan.OverlayPlan;
import skep.core.overlay.plan.OverlayPlan.NetworkSteps;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.plan.Underlay;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.model.HostRouting;
import skep.model.NodeDescription;
import skep.model.NodeDescription.AttachedContainer;
import skep.model.NodeDescription.TunnelReport;

/// Makes the host's network devices, tunnels and firewall rules match the node's overlay table.
///
/// [LinuxOverlay] calls [#build] when the table's networks change, when a task's network is
/// missing, and periodically. A build scans the host, lets [OverlayPlan] compute the missing steps,
/// and runs those steps with `ip`, `bridge`, `nft` and the engine.
///
/// - Builds run on the overlay's event loop and block that loop. Only [#dataPath] and
///   [#underlayAddresses] may be called from other threads.
/// - A build starts from a fresh scan of the host, so the same code creates networks and repairs
///   them.
/// - Firewall rules are loaded before the devices of any tunnel or network are created.
/// - A step that fails affects only its own network. A failure in the shared setup affects all
///   networks. Both kinds of failure appear in [#problems] and are not thrown.
/// - A long build yields the loop and resumes later, with whichever table is current by then.
final class OverlayBuilder {
  private static final System.Logger LOG = System.getLogger(LinuxOverlay.class.getName());

  /// How long a build may occupy the event loop before it lets other work run.
  private static final Duration TIME_SLICE = Duration.ofSeconds(3);

  private final Engine engine;
  private final String nodeId;
  private final EventLoop loop;
  private final Supplier<OverlayTable> currentTable;
  private final Runnable whenRebuilding;
  private final Runnable whenDataPathChanges;
  private final WireGuard wireGuard;
  private final PortTunnel portTunnel = new PortTunnel();
  private volatile List<String> underlayAddresses = List.of();
  private volatile Underlay underlay = Underlay.UNKNOWN;

  /// The MTUs that this node reports as [HostRouting#bridgeMtus].
  private volatile SortedMap<String, Integer> bridgeMtus = new TreeMap<>();

  /// The subnets that this node reports as [HostRouting#subnets].
  private volatile List<String> subnets = List.of();

  private volatile TunnelReport tunnelReport = TunnelReport.NONE;

  // The remaining fields are used only on the loop.
  private SortedMap<String, String> problems = new TreeMap<>();
  private boolean hasScanned;
  private boolean isNamespacePrepared;

  /// The VXLAN port that the namespace accepts only from the tunnel; 0: none yet.
  private int guardedPort;

  /// Whether the kernel accepted the standby resolver's firewall rules. Empty until the rules are
  /// first loaded.
  private Optional<Boolean> hasStandbyRules = Optional.empty();

  private boolean isClean;
  private boolean isRemoving;

  /// Creates the builder for the networks of one node.
  ///
  /// @param currentTable returns the node's latest overlay table, and is called only on the loop
  /// @param whenRebuilding runs before a build changes the devices of any network
  /// @param whenDataPathChanges runs when the result of [#dataPath] has changed
  OverlayBuilder(
      Engine engine,
      String nodeId,
      EventLoop loop,
      WireGuard wireGuard,
      Supplier<OverlayTable> currentTable,
      Runnable whenRebuilding,
      Runnable whenDataPathChanges) {
    this.engine = engine;
    this.nodeId = nodeId;
    this.loop = loop;
    this.wireGuard = wireGuard;
    this.currentTable = currentTable;
    this.whenRebuilding = whenRebuilding;
    this.whenDataPathChanges = whenDataPathChanges;
  }

  /// Returns the reason for each network that the last build could not set up, by network id.
  SortedMap<String, String> problems() {
    return problems;
  }

  /// Returns whether the host has been scanned and no network is known to have failed.
  boolean isBuilt() {
    return hasScanned && problems.isEmpty();
  }

  /// Returns whether parts of an obsolete network may remain, because the network still has
  /// containers or because the last build was aborted.
  boolean isRemoving() {
    return isRemoving;
  }

  /// Returns whether the last build had an empty table and left nothing behind on the host.
  boolean isClean() {
    return isClean;
  }

  /// Describes how other nodes reach this node's networks, or returns empty if the host cannot have
  /// overlay networks. The host is checked on each call, because installing a systemd unit or a
  /// package changes the result.
  ///
  /// @param attached returns the containers that are attached to a network without being tasks
  Optional<NodeDescription.DataPath> dataPath(Supplier<List<AttachedContainer>> attached) {
    boolean hasNamespace = Files.exists(NAMESPACE) || !isUnderSystemd();
    boolean hasTools =
        Stream.of("ip", "bridge", "nft", "nsenter", "sysctl").allMatch(HostCommands::isInstalled);
    return hasNamespace && hasTools
        ? Optional.of(
            new NodeDescription.DataPath(
                "",
                underlay.mtu(),
                wireGuard.publicKey(),
                attached.get(),
                wireGuard.isInKernel(),
                portTunnel.isUp(),
                Optional.of(
                    new HostRouting(underlay.routes(), underlay.sources(), bridgeMtus, subnets)),
                Optional.of(tunnelReport).filter(report -> !report.equals(TunnelReport.NONE))))
        : Optional.empty();
  }

  /// Sets the addresses on the network between the nodes, whose routes determine the MTU.
  void underlayAddresses(List<String> addresses) {
    underlayAddresses = List.copyOf(addresses);
    // Read the routes now, so that the node's first description includes them. A network may be
    // created right after the node joins.
    if (underlay.mtu() == 0) {
      underlay = UnderlayReader.read(addresses);
    }
  }

  private void readUnderlay() {
    var addresses = new ArrayList<>(underlayAddresses);
    currentTable.get().nodes().forEach(node -> addresses.add(node.address()));
    var now = UnderlayReader.read(addresses);
    if (!now.equals(underlay)) {
      underlay = now;
      whenDataPathChanges.run();
    }
  }

  /// Updates the reported subnets to those of the table's networks and of the given engine
  /// networks.
  private void reportSubnets(Collection<BridgeNetwork> inEngine) {
    var table = currentTable.get();
    var now = new TreeSet<String>();
    table.networks().forEach(it -> it.settings().subnets().forEach(own -> now.add(own.subnet())));
    inEngine.forEach(it -> it.subnets().forEach(own -> now.add(own.subnet())));
    if (!List.copyOf(now).equals(subnets)) {
      subnets = List.copyOf(now);
      whenDataPathChanges.run();
    }
  }

  private void reportBridgeMtus(NodeNetworks actual) {
    var now = new TreeMap<String, Integer>();
    currentTable.get().networks().stream()
        .filter(network -> !network.settings().isMtuStored())
        .forEach(network -> now.put(network.id(), actual.mtu(network)));
    if (!now.equals(bridgeMtus)) {
      bridgeMtus = now;
      whenDataPathChanges.run();
    }
  }

  /// Loads the firewall rules of the [StandbyResolver], once after each setup of the namespace, and
  /// returns whether the kernel accepted them.
  boolean ensureStandbyRules() {
    if (!isNamespacePrepared) {
      return false;
    }
    if (hasStandbyRules.isEmpty()) {
      var loaded = StandbyResolver.loadRules();
      hasStandbyRules = Optional.of(loaded.isOk());
      if (!loaded.isOk()) {
        LOG.log(Level.WARNING, "lookups will wait while this daemon restarts: " + loaded.why());
      }
    }
    return hasStandbyRules.get();
  }

  /// Brings the host in line with the current table, and then runs `whenDone`. If the table is
  /// empty and the host is known to be clean, only the host's routes are read.
  void build(Runnable whenDone) {
    readUnderlay();
    if (currentTable.get().isEmpty() && isClean) {
      whenDone.run();
    } else {
      buildSlice(new TreeMap<>(), whenDone);
    }
  }

  /// Builds networks for one [#TIME_SLICE], and queues another slice if networks remain. Building a
  /// hundred networks at once would exceed the event loop's time limit for one task.
  ///
  /// @param found the problems of the networks that have failed so far in this build, by network id
  private void buildSlice(Map<String, String> found, Runnable whenDone) {
    var table = currentTable.get();
    long begun = System.nanoTime();
    isRemoving = false;
    try {
      portTunnel.reserveRange(table.node(nodeId).filter(OverlayNode::hasPortTunnel).isPresent());
      var actual = scan();
      reportBridgeMtus(actual);
      reportSubnets(actual.bridges().values());
      hasScanned = true;
      var tunnel =
          wireGuard.publicKey().isEmpty() ? Optional.<Tunnel>empty() : Tunnel.of(table, nodeId);
      if (!table.networks().isEmpty() || tunnel.isPresent()) {
        prepareNamespace();
      }
      var plan = OverlayPlan.of(table, nodeId, actual, underlay);
      if (!plan.networks().isEmpty()) {
        whenRebuilding.run();
      }
      if (!plan.networks().isEmpty() || plan.rules().isPresent()) {
        LOG.log(Level.DEBUG, () -> "networks:\n" + plan);
      }
      // Load the firewall rules before creating devices, so that no packet from an unknown host
      // gets in.
      plan.rules()
          .ifPresent(rules ->
              requireSuccess(Subprocess.system("nft", "-f", "-").input(rules.text()).run()));
      if (guardedPort != table.vxlanPort()
          && table.networks().stream().anyMatch(network -> network.settings().isEncrypted())) {
        WireGuard.guard(table.vxlanPort());
        guardedPort = table.vxlanPort();
      }
      serveTunnel(tunnel, actual);
      for (var steps : plan.networks()) {
        if (found.containsKey(steps.networkId())) {
          continue;
        }
        if (System.nanoTime() - begun > TIME_SLICE.toNanos()) {
          loop.execute(() -> buildSlice(found, whenDone));
          return;
        }
        applySteps(steps).ifPresent(why -> found.put(steps.networkId(), why));
      }
    } catch (HostCommandException e) {
      table.networks().forEach(network -> found.put(network.id(), e.getMessage()));
      if (table.networks().isEmpty()) {
        failTunnel(e);
      }
      isRemoving = true;
    }
    found.forEach((id, why) -> {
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
    whenDone.run();
  }

  /// A tunnel that cannot be built keeps no network from being built. The unencrypted networks do
  /// not need it, and the encrypted ones stay cut off from other nodes.
  private void serveTunnel(Optional<Tunnel> tunnel, NodeNetworks actual) {
    boolean wasUp = portTunnel.isUp();
    try {
      wireGuard.serve(tunnel, actual.legs().containsKey(WireGuard.DEVICE));
      portTunnel.serve(tunnel);
      if (!tunnelReport.failure().isEmpty() || !isTestingTunnel()) {
        reportTunnel(TunnelReport.NONE);
      }
    } catch (HostCommandException e) {
      failTunnel(e);
    }
    if (portTunnel.isUp() != wasUp) {
      whenDataPathChanges.run();
    }
  }

  private void failTunnel(HostCommandException e) {
    if (!e.getMessage().equals(tunnelReport.failure())) {
      LOG.log(Level.WARNING, "the tunnel to the other nodes: " + e.getMessage());
    }
    reportTunnel(TunnelReport.failed(e.getMessage()));
  }

  /// Returns whether the leader waits for a test of the tunnel, and the tunnel is ready for it.
  boolean isTestingTunnel() {
    return tunnelReport.failure().isEmpty()
        && portTunnel.isUp()
        && currentTable.get().node(nodeId).filter(OverlayNode::testsTunnel).isPresent();
  }

  void reportTunnel(TunnelReport report) {
    if (!report.equals(tunnelReport)) {
      tunnelReport = report;
      whenDataPathChanges.run();
    }
  }

  private String name(String id) {
    return currentTable.get().network(id).map(network -> network.name()).orElse(id);
  }

  private NodeNetworks scan() {
    // Ask the engine first, so that it responds while the commands below run.
    var bridges = engine.networks();
    var host =
        Subprocess.system("ip", "-o", "-d", "-batch", "-").input("link show\naddr show\n").run();
    if (!isInstalled("ip") && currentTable.get().networks().isEmpty()) {
      // Without iproute2, nothing was ever built.
      return NodeNetworks.parse(awaitEngine(bridges), "", "", "", "");
    }
    var fdb = requireSuccess(Subprocess.system("bridge", "fdb", "show").run());
    deleteStaleEntries(fdb);
    return NodeNetworks.parse(
        awaitEngine(bridges),
        requireSuccess(host),
        fdb,
        Files.exists(NAMESPACE)
            ? requireSuccess(runInNamespace("", "ip", "-o", "addr", "show"))
            : "",
        OverlayPlan.Rules.versionOf(nftTable("bridge skep"), nftTable("inet skep_vxlan")));
  }

  /// Returns the listing of an nftables table, or an empty string if the table does not exist. Each
  /// table needs its own call, because nft 1.0.6 finds only the last of several tables.
  private static String nftTable(String name) {
    return Subprocess.system("nft", "list table " + name).run().stdout();
  }

  /// Deletes stale entries from the bridges' forwarding database. Failures are ignored, because an
  /// entry may have expired or been learned again since the scan.
  private void deleteStaleEntries(String fdb) {
    var lines = OverlayPlan.staleEntries(currentTable.get(), fdb);
    if (!lines.isEmpty()) {
      Subprocess.system("bridge", "-force", "-batch", "-")
          .input(String.join("\n", lines) + "\n")
          .run();
    }
  }

  private void prepareNamespace() {
    if (Files.exists(NAMESPACE) && isNamespacePrepared) {
      return;
    }
    if (!Files.exists(NAMESPACE) && isUnderSystemd()) {
      throw new HostCommandException(
          "this host's systemd unit is from a skep without networks:"
              + " run `skep bootstrap apply`, or here `sudo skep install --service`");
    }
    if (!Files.exists(NAMESPACE)) {
      requireSuccess(Subprocess.system("ip", "netns", "add", "skep").run());
    }
    requireSuccess(runInNamespace("link set lo up\n", "ip", "-batch", "-"));
    // With -e, sysctl skips the keys that a kernel lacks until it has loaded conntrack.
    requireSuccess(
        runInNamespace(
            "",
            "sysctl",
            "-qew",
            "net.ipv4.ip_forward=1",
            "net.ipv4.conf.all.arp_announce=2",
            "net.ipv4.conf.all.send_redirects=0",
            "net.ipv4.conf.default.send_redirects=0",
            // Otherwise a segment that conntrack marks as invalid skips NAT, and causes a reset.
            "net.netfilter.nf_conntrack_tcp_be_liberal=1",
            // Track a half-closed connection as long as an open one, not for one or two minutes.
            "net.netfilter.nf_conntrack_tcp_timeout_fin_wait=432000",
            "net.netfilter.nf_conntrack_tcp_timeout_close_wait=432000"));
    isNamespacePrepared = true;
    guardedPort = 0;
    hasStandbyRules = Optional.empty();
  }

  /// Runs the planned steps for one network, and returns the reason if a step failed.
  private Optional<String> applySteps(NetworkSteps steps) {
    if (!steps.problem().isEmpty()) {
      return Optional.of(steps.problem());
    }
    try {
      if (steps.remove().isPresent() && !tryRemove(steps.remove().get())) {
        return Optional.empty();
      }
      steps.create().ifPresent(network -> awaitEngine(engine.createNetwork(network)));
      batch(steps.host(), input -> Subprocess.system("ip", "-batch", "-").input(input).run());
      batch(steps.peers(), input -> Subprocess.system("bridge", "-batch", "-").input(input).run());
      batch(steps.inside(), input -> runInNamespace(input, "ip", "-batch", "-"));
      return Optional.empty();
    } catch (HostCommandException e) {
      return Optional.of(e.getMessage());
    }
  }

  /// Removes a network from the engine and returns whether that succeeded. A network that still has
  /// containers stays until a later build.
  private boolean tryRemove(BridgeNetwork network) {
    try {
      awaitEngine(engine.removeNetwork(network));
      return true;
    } catch (HostCommandException inUse) {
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
      requireSuccess(batch.run(String.join("\n", lines) + "\n"));
    }
  }
}
