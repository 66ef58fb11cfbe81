package skep.cluster.ingress.nft;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.cluster.loop.EventLoop;
import skep.ingress.DataPath;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;

/// A data path that adds firewall rules to another one, so that the kernel can serve ports
/// (`accelerate=nft`) and tasks can see their clients' addresses. The other data path does
/// everything that the rules cannot do, or temporarily cannot do.
///
/// {@link #traffic} does not include what the kernel forwards. The rules are checked every few
/// seconds. They stay when the daemon stops, as the proxy process does. Needs Linux and root.
public final class AcceleratedDataPath implements DataPath {
  private static final System.Logger LOG = System.getLogger(AcceleratedDataPath.class.getName());
  private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(4);

  private final DataPath proxy;
  private final String nodeId;
  private final EventLoop loop;
  private final Predicate<PublishedPort> isOpenToAll;
  private final Firewall firewall = new Firewall();
  private final KernelPath kernel = new KernelPath(firewall);
  private IngressTable wantedTable = IngressTable.EMPTY;
  private boolean isKeepingSources;

  /// Whether the proxy's table relies on the rules for clients' addresses.
  private boolean isShowingClients;

  private boolean isRepairScheduled;
  private boolean isClosed;
  private Optional<String> trouble = Optional.empty();

  /// @param proxy the other data path, closed together with this one
  /// @param loop that checks the rules
  /// @param isOpenToAll whether the host's firewall lets every client reach a port; the rules would
  ///   lead past it, so other ports get none
  public AcceleratedDataPath(
      DataPath proxy, String nodeId, EventLoop loop, Predicate<PublishedPort> isOpenToAll) {
    this.isOpenToAll = isOpenToAll;
    this.proxy = proxy;
    this.nodeId = nodeId;
    this.loop = loop;
  }

  /// Removes the rules of an earlier process, for a node that serves no ports.
  public static void removeLeftovers() {
    var firewall = new Firewall();
    firewall.deleteTable(Rules.TABLE);
    firewall.letThroughNoMore();
    firewall.deleteTable(Rules.SOURCE_TABLE);
    firewall.routeSourcesNoMore();
  }

  @Override
  public synchronized AppliedTable apply(IngressTable table) {
    if (isClosed) {
      return proxy.apply(table);
    }
    wantedTable = table;
    var problems = new ArrayList<PortProblem>();
    var possible = withSources(table, problems);
    var applied = proxy.apply(possible);
    problems.addAll(applied.problems());
    accelerate(possible, problems);
    problems.sort((a, b) -> a.port().compareTo(b.port()));
    return new AppliedTable(applied.version(), problems);
  }

  @Override
  public Optional<Integer> healthCheckSeconds() {
    return proxy.healthCheckSeconds();
  }

  @Override
  public List<CanaryReport> canaries() {
    return proxy.canaries();
  }

  @Override
  public List<RouteCounters> routes() {
    return proxy.routes();
  }

  @Override
  public List<String> awaited() {
    return proxy.awaited();
  }

  @Override
  public List<PortTraffic> traffic() {
    return proxy.traffic();
  }

  @Override
  public synchronized void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    kernel.removeIfUnused();
    proxy.close();
  }

  private SortedSet<PublishedPort> served() {
    var served = new TreeSet<PublishedPort>();
    proxy.traffic().forEach(port -> served.add(port.port()));
    return served;
  }

  /// The table that the proxy can serve with the rules for clients' addresses, or without them.
  private IngressTable withSources(IngressTable table, List<PortProblem> problems) {
    isShowingClients = false;
    if (!ClientSources.areNeeded(table, nodeId)) {
      // The connections of a task that has left the table still need the rules.
      if (isKeepingSources && (table.routes().isEmpty() || isIdle())) {
        removeSources();
      }
      return table;
    }
    var failure = keepSources();
    if (failure.isEmpty()) {
      isShowingClients = true;
      scheduleRepair();
      return table;
    }
    var possible = ClientSources.lacking(table, nodeId, failure.get());
    problems.addAll(possible.problems());
    return possible.table();
  }

  private boolean isIdle() {
    return proxy.traffic().stream().allMatch(port -> port.active() == 0);
  }

  private void accelerate(IngressTable table, List<PortProblem> problems) {
    boolean isAsked = table.routes().stream().anyMatch(route -> route.options().isAccelerated());
    var wanted =
        isAsked ? Acceleration.of(table, nodeId, served()).within(isOpenToAll) : Acceleration.NONE;
    problems.addAll(wanted.problems());
    tell(kernel.load(wanted.ports()));
    for (var port : wanted.ports()) {
      trouble.ifPresent(why ->
          problems.add(
              new PortProblem(
                  port.published(),
                  PortProblem.Kind.DEGRADED,
                  "served by the proxy, not by nftables: " + why)));
    }
    if (!wanted.ports().isEmpty()) {
      scheduleRepair();
    }
  }

  private Optional<String> keepSources() {
    if (!isKeepingSources || !firewall.hasChain(Rules.SOURCE_TABLE, "pre")) {
      var failure = firewall.load(Rules.source());
      if (failure.isPresent()) {
        return failure;
      }
      isKeepingSources = true;
    }
    return firewall.routeSources();
  }

  private void removeSources() {
    isKeepingSources = false;
    firewall.deleteTable(Rules.SOURCE_TABLE);
    firewall.routeSourcesNoMore();
  }

  private void scheduleRepair() {
    if (!isRepairScheduled) {
      isRepairScheduled = true;
      var _ = loop.schedule(REPAIR_INTERVAL, this::repair);
    }
  }

  private synchronized void repair() {
    isRepairScheduled = false;
    if (isClosed) {
      return;
    }
    tell(kernel.repair());
    var failure = isKeepingSources ? keepSources() : Optional.<String>empty();
    if (failure.isPresent() && isShowingClients) {
      LOG.log(Level.WARNING, "tasks no longer see their clients' addresses: " + failure.get());
      var _ = apply(wantedTable);
    }
    if (isKeepingSources || kernel.isBusy()) {
      scheduleRepair();
    }
  }

  /// Logs one line for each change.
  private void tell(Optional<String> now) {
    if (!now.equals(trouble)) {
      LOG.log(
          now.isPresent() ? Level.WARNING : Level.INFO,
          "accelerate=nft: " + now.orElse("rules are loaded"));
      trouble = now;
    }
  }
}
