package skep.cluster.node;

import static java.util.Objects.requireNonNull;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import skep.base.Directories;
import skep.client.ApiClient;
import skep.cluster.agent.Ingress;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.engine.scripted.ScriptedEngine;
import skep.cluster.engine.scripted.ScriptedRegistry;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.process.IngressRuntime;
import skep.cluster.node.state.NodeSettings;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.shell.Run;

/// Real daemons in this process, on [ScriptedEngine]s. The first node founds the swarm and leads
/// it. The last one takes the commands and, unless it is alone, serves the published ports.
public final class ScriptedSwarm implements AutoCloseable {
  /// The first requests of a JVM load many classes, while other tests share the cores.
  public static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

  private final Path directory = Files.createTempDirectory("skep-swarm-");
  private final ScriptedRegistry registry = new ScriptedRegistry();
  private final List<ScriptedHost> hosts = new ArrayList<>();

  /// Those that run, by the node's number.
  private final Map<Integer, Daemon> daemons = new TreeMap<>();

  private volatile List<PortFault> portFaults = List.of();

  private final Ingress withoutPorts =
      new Ingress() {
        @Override
        public CompletableFuture<List<PortFault>> serve(IngressTable table) {
          return CompletableFuture.completedFuture(portFaults);
        }

        @Override
        public List<PortCounters> traffic() {
          return List.of();
        }
      };

  private record ScriptedHost(
      NodeSettings settings, ScriptedEngine engine, InProcessCopier copier) {}

  /// @param roles `manager` or `worker`, for `node2` and the following nodes
  public ScriptedSwarm(String... roles) throws IOException {
    var first = Demo.address();
    add(false);
    // With this heartbeat, a busy machine does not make a node Down.
    skep("swarm init --dispatcher-heartbeat 10s" + addressFlags(first)).exits(0);
    skep("swarm update --ingress-grace 20ms").exits(0);
    for (var role : roles) {
      var token = Run.live(client(1), "swarm join-token -q " + role).exits(0).out().strip();
      add(hosts.size() == roles.length);
      skep("swarm join --token " + token + addressFlags(Demo.address()) + " " + first).exits(0);
    }
    await(
        "all nodes are ready",
        () ->
            Run.live(client(1), "node ls --format {{.Status}}")
                .out()
                .equals("Ready\n".repeat(hosts.size())));
  }

  private static String addressFlags(String address) {
    return " --listen-addr %1$s --advertise-addr %1$s".formatted(address);
  }

  private void add(boolean servesPorts) throws IOException {
    var name = "node" + (hosts.size() + 1);
    var dataRoot = Files.createDirectory(directory.resolve(name + "-engine"));
    var engine = new ScriptedEngine(name, dataRoot);
    var copier = new InProcessCopier(directory.resolve(name + "-copier"));
    var settings =
        new NodeSettings(
                directory.resolve(name),
                directory.resolve(name + ".sock"),
                name,
                _ -> engine,
                servesPorts ? IngressRuntime::portable : _ -> withoutPorts,
                "test")
            .withDialer(registry)
            .withOverlay((_, _) -> engine.overlay())
            .withCopier(Optional.of(copier));
    hosts.add(new ScriptedHost(settings, engine, copier));
    startDaemon(hosts.size());
  }

  /// A port to publish. It is below those that the system gives to outgoing connections.
  public static int freePort() {
    try {
      return HostPort.parse(Demo.address(), 0).port();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// What the nodes that serve no ports report about them from now on.
  public void reportPortFaults(PortFault... faults) {
    portFaults = List.of(faults);
  }

  public Path socket(int node) {
    return hosts.get(node - 1).settings().socket();
  }

  private ApiClient client(int node) {
    return ApiClient.unix(socket(node)).withTimeout(REQUEST_TIMEOUT);
  }

  /// Makes this machine the node's host, so that projects can run in place there.
  public void shareFiles(int node) {
    hosts.get(node - 1).engine().shareFiles();
  }

  public ScriptedEngine engine(int node) {
    return hosts.get(node - 1).engine();
  }

  public InProcessCopier copier(int node) {
    return hosts.get(node - 1).copier();
  }

  public ScriptedRegistry registry() {
    return registry;
  }

  public Run skep(String line, String... typed) {
    return skep(Map.of("HOME", "/nowhere"), line, typed);
  }

  public Run skep(Map<String, String> environment, String line, String... typed) {
    return Run.live(environment, client(hosts.size()), line, typed);
  }

  /// For a command that waits for something that the test does meanwhile.
  public CompletableFuture<Run> inBackground(String line) {
    return CompletableFuture.supplyAsync(() -> skep(line), Thread::startVirtualThread);
  }

  /// Runs a volume's backup plan, which the leader derives from a project shortly after `up`.
  public void backUp(String volume) {
    await(
        volume + " has a backup plan",
        () -> !skep("volume snapshots " + volume).err().contains("no backup plan"));
    skep("volume backup " + volume).exits(0);
  }

  /// The containers of a service that run now, on any node.
  public List<ScriptedContainer> running(String service) {
    return hosts.stream()
        .flatMap(host -> host.engine().running().stream())
        .filter(container -> container.task().serviceName().equals(service))
        .toList();
  }

  /// The only container of a service, once its predecessor has stopped.
  public ScriptedContainer container(String service) {
    await(service + " has one container", () -> running(service).size() == 1);
    return running(service).getFirst();
  }

  /// Waits until a container of the service runs that is not one of `known`.
  public ScriptedContainer awaitContainer(String service, List<ScriptedContainer> known) {
    var found = new ArrayList<ScriptedContainer>();
    await(
        () -> service + " gets a new container\n" + skep("service ps --no-trunc " + service).out(),
        () ->
            found.addAll(
                running(service).stream().filter(Predicate.not(known::contains)).toList()));
    return found.getFirst();
  }

  /// Kills the daemon of the first node while it leads, which on a busy machine it may no longer
  /// do.
  public void killLeader() throws IOException {
    // The next leader would wait this long for the dead node before it stops a task with a port.
    skep("swarm update --ingress-deadline 100ms").exits(0);
    if (!requireNonNull(daemons.get(1)).node().manager().orElseThrow().group().isLeader()) {
      skep("swarm transfer-leader node1").exits(0);
    }
    killDaemon(1);
  }

  /// Stops a daemon without telling the others. Its containers keep running.
  public void killDaemon(int node) throws IOException {
    requireNonNull(daemons.remove(node)).close();
  }

  /// Stops the daemon of a worker, and returns once it is Down and the first node is Ready.
  public void killHost(int node) throws IOException {
    var update = "swarm update --ingress-deadline 100ms --dispatcher-heartbeat ";
    Run.live(client(1), update + "200ms").exits(0);
    killDaemon(node);
    awaitState(node, "down");
    Run.live(client(1), update + "10s").exits(0);
    awaitState(1, "ready");
  }

  private void awaitState(int node, String state) {
    var inspect = "node inspect -f {{.Status.State}} node" + node;
    await(
        "node%d is %s".formatted(node, state),
        () -> Run.live(client(1), inspect).out().strip().equals(state));
  }

  public void startDaemon(int node) throws IOException {
    daemons.put(node, new Daemon(hosts.get(node - 1).settings()));
  }

  @Override
  public void close() throws IOException {
    for (var daemon : daemons.values()) {
      daemon.close();
    }
    hosts.forEach(host -> host.engine().powerOff());
    Directories.deleteTree(directory);
  }
}
