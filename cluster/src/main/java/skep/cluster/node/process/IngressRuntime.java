package skep.cluster.node.process;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.cluster.agent.Ingress;
import skep.cluster.firewall.linux.EphemeralPorts;
import skep.cluster.firewall.linux.HostFirewall;
import skep.cluster.ingress.nft.AcceleratedDataPath;
import skep.cluster.ingress.nft.GatewayMask;
import skep.cluster.ingress.nft.TaskPortGuard;
import skep.cluster.loop.EventLoop;
import skep.cluster.loop.LatestValue;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.seal.DataKeys;
import skep.core.firewall.FirewallState;
import skep.core.firewall.PortRange;
import skep.ingress.DataPath;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortProblem;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.RequestSource;
import skep.ingress.control.ProxyRequest.WebCertificates;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.portable.PortableDataPath;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.BlockedSource;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortCounters.BackendCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.TaskSocket;
import skep.ingress.tls.HostCertificates;
import skep.model.Certificate;

/// This node's ingress: the proxy process with the host's firewall rules around it, or, in the demo
/// and on other systems than Linux, a portable data path in this process.
///
/// The last table is kept in a file: a node that is started while the swarm has no leader answers
/// the ports that it answered before.
public final class IngressRuntime implements Ingress, AutoCloseable {
  /// In the state directory.
  public static final String FILE = "ingress.json";

  private static final System.Logger LOG = System.getLogger(IngressRuntime.class.getName());

  private static final Duration GUARD_PERIOD = Duration.ofSeconds(5);

  private final DataPathSettings settings;
  private final Optional<IngressFile> kept;

  /// Completes with why the loop has ended, whenever the owner begins to listen.
  private final CompletableFuture<Throwable> failed = new CompletableFuture<>();

  private final ThreadLoop loop = new ThreadLoop("skep-ingress", bug -> failed.complete(bug));

  /// Containers wait for the guard, so it must not queue behind the start of the proxy.
  private final ThreadLoop guardLoop = new ThreadLoop("skep-guard", loop::fail);

  private volatile Optional<DataPath> path = Optional.empty();

  private volatile List<BlockedSource> blockedSources = List.of();

  /// Empty: the data path is in this process.
  private final Optional<RemoteDataPath> proxy;

  private final Optional<RemoteRequestLog> proxyLog;
  private volatile Supplier<DataPath> inProcess;
  private volatile boolean hasProxyChanged;

  private volatile Optional<DataKeys> dataKeys = Optional.empty();

  private final Optional<HostFirewall> firewall;

  /// The firewall's state when the last table was served.
  private volatile FirewallState servedFirewall = FirewallState.NONE;

  private volatile IngressTable served = IngressTable.EMPTY;

  // On the loop only.
  private final GatewayMask mask = new GatewayMask(loop);
  private boolean isBegun;

  // On the guard's loop only.
  private final TaskPortGuard guard = new TaskPortGuard();
  private Guard guarded = Guard.NONE;
  private Optional<String> guardProblem = Optional.empty();
  private Optional<EventLoop.Timer> guardTimer = Optional.empty();

  // Both change with each task that starts, and each change that is applied runs `nft`.
  private final LatestValue<Guard> wantedGuard = new LatestValue<>(guardLoop, this::takeGuard);
  private final LatestValue<List<TaskSocket>> wantedMask = new LatestValue<>(loop, mask::apply);

  private IngressRuntime(String nodeId, Optional<ProxyProcess> process, Optional<Path> kept) {
    this.settings = DataPathSettings.of(nodeId, loop::fail, new HostCertificates(JdkTls::new));
    this.kept = kept.map(IngressFile::new);
    this.inProcess = () -> new PortableDataPath(settings);
    this.proxy = process.map(found -> new RemoteDataPath(found, nodeId, loop, this::proxyLost));
    this.proxyLog = process.map(it -> new RemoteRequestLog(it, kept.orElseThrow()));
    this.firewall = process.map(_ -> HostFirewall.start(loop::fail));
    firewall.ifPresent(host -> host.onChange(() -> loop.execute(this::followFirewall)));
  }

  /// @param process empty on other systems than Linux
  /// @param kept where the last table is kept, the agent's own
  public static IngressRuntime onThisSystem(
      String nodeId, Optional<ProxyProcess> process, Path kept) {
    return new IngressRuntime(nodeId, process, Optional.of(kept));
  }

  /// Needs no rights beyond those of binding the ports, and leaves nothing behind.
  public static IngressRuntime portable(String nodeId) {
    return new IngressRuntime(nodeId, Optional.empty(), Optional.empty());
  }

  /// The same on Linux, where the proxy's own data path also serves HTTP routes, at this address.
  public static IngressRuntime withRoutes(String nodeId, InetSocketAddress address) {
    var runtime = portable(nodeId);
    runtime.inProcess =
        () -> new LinuxDataPath(runtime.settings, new ListeningSockets().routesAt(address));
    return runtime;
  }

  @Override
  public CompletableFuture<List<PortFault>> serve(IngressTable table) {
    var result = new CompletableFuture<List<PortFault>>();
    loop.execute(() -> {
      try {
        hasProxyChanged = false;
        result.complete(apply(table));
        kept.ifPresent(file -> file.write(table));
      } catch (RuntimeException | Error bug) {
        result.completeExceptionally(bug);
        throw bug;
      }
    });
    return result;
  }

  @Override
  public void sealWith(DataKeys keys) {
    dataKeys = Optional.of(keys);
    loop.execute(() -> {
      certificateFile().ifPresent(file -> file.read(this::useCertificates));
      kept.ifPresent(file -> file.read(this::apply));
    });
  }

  @Override
  public void reseal() throws IOException {
    var file = certificateFile();
    if (file.isPresent()) {
      file.get().reseal();
    }
  }

  @Override
  public CompletableFuture<Void> certify(String swarmId, List<Certificate> given) {
    var done = new CompletableFuture<Void>();
    loop.execute(() -> {
      useCertificates(swarmId, given);
      done.complete(null);
      certificateFile().ifPresent(file -> file.write(swarmId, given));
    });
    return done;
  }

  private void useCertificates(String swarmId, List<Certificate> given) {
    proxy.ifPresentOrElse(
        remote -> remote.certify(new WebCertificates(swarmId, given)),
        () -> settings.certificates().replace(swarmId, given));
  }

  @Override
  public CompletableFuture<Void> refresh() {
    var done = new CompletableFuture<Void>();
    loop.execute(() -> {
      restartProxy();
      proxy.ifPresent(RemoteDataPath::refresh);
      done.complete(null);
    });
    return done;
  }

  private void proxyLost() {
    proxyLog.ifPresent(RemoteRequestLog::restart);
    loop.execute(this::restartProxy);
  }

  private void restartProxy() {
    if (proxy.filter(RemoteDataPath::isProxyMissing).isPresent()) {
      apply(served);
      hasProxyChanged = true;
    }
  }

  /// Confined ports follow the owner's rules also while the node has no manager.
  private void followFirewall() {
    if (!firewall().served(served).equals(servedFirewall.served(served))) {
      apply(served);
      hasProxyChanged = true;
    }
  }

  private Optional<CertificateFile> certificateFile() {
    return kept.flatMap(table ->
        dataKeys.map(
            keys -> new CertificateFile(table.path().resolveSibling(CertificateFile.NAME), keys)));
  }

  @Override
  public CompletableFuture<Optional<String>> guard(Guard wanted) {
    if (proxy.isEmpty()) {
      return Ingress.super.guard(wanted);
    }
    firewall.ifPresent(host -> host.nodes(wanted.nodes()));
    wantedGuard.set(wanted);
    return CompletableFuture.supplyAsync(() -> guardProblem, guardLoop);
  }

  @Override
  public Optional<PortRange> hostPortRange() {
    return proxy.map(_ -> EphemeralPorts.range("tcp"));
  }

  @Override
  public boolean isFree(PublishedPort port) {
    return proxy.isEmpty() || EphemeralPorts.isFree(port);
  }

  private void takeGuard(Guard wanted) {
    if (!wanted.equals(guarded) || guardProblem.isPresent()) {
      guarded = wanted;
      applyGuard();
    }
    repairGuard();
  }

  @Override
  public void maskGateway(List<TaskSocket> sockets) {
    if (proxy.isPresent()) {
      wantedMask.set(sockets);
    }
  }

  @Override
  public List<BlockedSource> blockedSources() {
    return blockedSources;
  }

  @Override
  public void managerPorts(int swarmPort, int raftPort, BooleanSupplier isManager) {
    firewall.ifPresent(host -> host.managerPorts(swarmPort, raftPort, isManager));
  }

  @Override
  public FirewallState firewall() {
    return firewall.map(HostFirewall::state).orElse(FirewallState.NONE);
  }

  @Override
  public boolean hasChanged() {
    return hasProxyChanged || !firewall().equals(servedFirewall);
  }

  @Override
  public void leave() {
    firewall.ifPresent(HostFirewall::leave);
    loop.execute(() -> listen(IngressTable.EMPTY));
  }

  private void applyGuard() {
    var problem = guard.apply(guarded.taskPorts(), guarded.nodes());
    if (!problem.equals(guardProblem)) {
      problem.ifPresent(
          why -> LOG.log(Level.WARNING, "cannot guard the host ports of tasks: nftables: " + why));
      guardProblem = problem;
    }
  }

  /// Restores rules that were removed, for example by a restarted firewall, and reads which hosts
  /// were blocked.
  private void repairGuard() {
    if (guardTimer.isPresent()) {
      return;
    }
    if (!TaskPortGuard.isNeeded(guarded.taskPorts(), guarded.nodes())) {
      blockedSources = List.of();
      return;
    }
    guardTimer =
        Optional.of(
            guardLoop.schedule(
                GUARD_PERIOD,
                () -> {
                  guardTimer = Optional.empty();
                  var found = guard.blockedSources();
                  blockedSources = found.orElse(List.of());
                  if (found.isEmpty() || guardProblem.isPresent()) {
                    applyGuard();
                  }
                  repairGuard();
                }));
  }

  @Override
  public List<PortCounters> traffic() {
    return path.map(DataPath::traffic).orElse(List.of()).stream()
        .map(IngressRuntime::counters)
        .toList();
  }

  @Override
  public Optional<Integer> healthCheckSeconds() {
    return path.flatMap(DataPath::healthCheckSeconds);
  }

  @Override
  public List<CanaryReport> canaries() {
    return path.map(DataPath::canaries).orElse(List.of());
  }

  @Override
  public List<RouteCounters> routes() {
    return path.map(DataPath::routes).orElse(List.of());
  }

  @Override
  public IngressTable servedTable() {
    return served;
  }

  @Override
  public RequestSource requestLog() {
    return proxyLog.isPresent() ? proxyLog.get() : settings.requests();
  }

  @Override
  public List<String> awaited() {
    return path.map(DataPath::awaited).orElse(List.of());
  }

  @Override
  public void onFailure(Consumer<Throwable> owner) {
    var _ = failed.thenAccept(owner);
  }

  @Override
  public boolean hasFailed() {
    return loop.hasFailed();
  }

  /// A proxy process keeps its ports and connections.
  @Override
  public void close() {
    loop.execute(() -> path.ifPresent(DataPath::close));
    guardLoop.close();
    loop.close();
    if (loop.hasFailed()) {
      path.ifPresent(DataPath::close);
    }
    firewall.ifPresent(HostFirewall::close);
    proxyLog.ifPresent(log -> log.files.close());
  }

  private List<PortFault> apply(IngressTable table) {
    servedFirewall = firewall();
    var faults = listen(table);
    firewall.ifPresent(host ->
        host.publish(FirewallState.toOpen(table, faults), FirewallState.privatePorts(table)));
    return servedFirewall.faults(table, faults);
  }

  private List<PortFault> listen(IngressTable table) {
    served = table;
    if (table.isEmpty()) {
      proxyLog.ifPresent(RemoteRequestLog::restart);
    } else if (table.httpRoutes().stream().anyMatch(route -> route.spec().isLogged())) {
      proxyLog.ifPresent(log -> log.files.start());
    }
    if (path.isEmpty() && table.isEmpty()) {
      removeLeftovers();
      return List.of();
    }
    var serving = path.orElseGet(this::begin);
    path = Optional.of(serving);
    return serving.apply(servedFirewall.served(table)).problems().stream()
        .map(IngressRuntime::fault)
        .toList();
  }

  /// Rules and proxies of an earlier daemon would still take connections to ports that nobody
  /// publishes any more.
  private void removeLeftovers() {
    if (!isBegun && proxy.isPresent()) {
      AcceleratedDataPath.removeLeftovers();
      proxy.get().apply(IngressTable.EMPTY);
    }
    isBegun = true;
  }

  private DataPath begin() {
    return proxy.isEmpty()
        ? inProcess.get()
        : new AcceleratedDataPath(
            proxy.get(), settings.nodeId(), loop, port -> firewall().isOpenToAll(port));
  }

  private static PortFault fault(PortProblem problem) {
    return new PortFault(problem.port(), problem.kind().name(), problem.text());
  }

  private static PortCounters counters(PortTraffic port) {
    return new PortCounters(
        port.port(),
        port.accepted(),
        port.active(),
        port.refused(),
        port.bytesIn(),
        port.bytesOut(),
        port.backends().stream()
            .map(each ->
                new BackendCounters(
                    each.taskId(),
                    each.accepted(),
                    each.active(),
                    each.failedConnects(),
                    each.isEjected()))
            .toList());
  }
}
