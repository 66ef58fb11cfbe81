package skep.cluster.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.base.Directories;
import skep.client.ApiClient;
import skep.client.DaemonDialer;
import skep.cluster.agent.Ingress;
import skep.cluster.api.http.UnixApiServer;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.embedded.EmbeddedEngine.Timing;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.engine.scripted.ScriptedEngine;
import skep.cluster.engine.scripted.ScriptedRegistry;
import skep.cluster.node.address.HostPort;
import skep.common.Api;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A swarm in this process that runs the real commands, usually on [ScriptedEngine]s. Nodes are
/// numbered from 1. Tests of rules use a [skep.cluster.sim.VirtualSwarm], and tests of the proxy
/// the [RealSwarm].
public abstract class ScriptedSwarm implements AutoCloseable {
  /// The first requests of a JVM load many classes, while other tests share the cores.
  public static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

  protected static final Map<String, String> NO_HOME = Map.of("HOME", "/nowhere");

  private final Path directory = Files.createTempDirectory("skep-swarm-");
  private final ScriptedRegistry registry = new ScriptedRegistry();
  private final List<ScriptedHost> hosts = new ArrayList<>();

  private volatile List<PortFault> portFaults = List.of();
  private volatile List<RouteCounters> routeCounters = List.of();
  private volatile IngressTable ingressTable = IngressTable.EMPTY;

  private volatile Optional<Integer> healthCheckSeconds = Optional.empty();
  private final Ingress withoutPorts =
      new Ingress() {
        @Override
        public CompletableFuture<List<PortFault>> serve(IngressTable table) {
          ingressTable = table;
          return CompletableFuture.completedFuture(portFaults);
        }

        @Override
        public List<RouteCounters> routes() {
          return routeCounters;
        }

        @Override
        public Optional<Integer> healthCheckSeconds() {
          return healthCheckSeconds;
        }

        @Override
        public List<PortCounters> traffic() {
          return List.of();
        }
      };

  protected record ScriptedHost(ScriptedEngine engine, InProcessCopier copier) {}

  protected ScriptedSwarm() throws IOException {}

  protected final ScriptedHost addHost(Timing timing) throws IOException {
    var name = "node" + (hosts.size() + 1);
    var dataRoot = Files.createDirectory(directory.resolve(name + "-engine"));
    hosts.add(
        new ScriptedHost(
            new ScriptedEngine(name, dataRoot, timing),
            new InProcessCopier(directory.resolve(name + "-copier"))));
    return hosts.getLast();
  }

  protected final Path directory() {
    return directory;
  }

  protected final Ingress withoutPorts() {
    return withoutPorts;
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

  /// The nodes that serve no ports report from now on that a balancer checks them this often.
  public void reportHealthChecks(int seconds) {
    healthCheckSeconds = Optional.of(seconds);
  }

  /// What the nodes that serve no ports report about their routes from now on.
  public void reportRoutes(RouteCounters... counters) {
    routeCounters = List.of(counters);
  }

  /// The last table that a node without ports has received.
  public IngressTable ingressTable() {
    return ingressTable;
  }

  public abstract Path socket(int node);

  /// The client of the node that takes the commands.
  public abstract ApiClient client();

  public ApiClient client(int node) {
    return ApiClient.unix(socket(node)).withTimeout(REQUEST_TIMEOUT);
  }

  /// The socket that the SSH relay uses, for the user with one of [SampleKeys].
  public DaemonDialer relay(int node, int key) {
    return () -> {
      var connection = DaemonDialer.unix(UnixApiServer.forUsers(socket(node))).dial();
      connection
          .out()
          .write((SampleKeys.fingerprint(key) + "\n").getBytes(StandardCharsets.US_ASCII));
      return connection;
    };
  }

  public ApiClient userClient(int node, int key) {
    return ApiClient.over("relay", "", relay(node, key)).withTimeout(REQUEST_TIMEOUT);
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
    return skep(NO_HOME, line, typed);
  }

  public Run skep(Map<String, String> environment, String line, String... typed) {
    return skep(environment, client(), line, typed);
  }

  public Run skep(ApiClient client, String line, String... typed) {
    return skep(NO_HOME, client, line, typed);
  }

  public Run skep(Map<String, String> environment, ApiClient client, String line, String... typed) {
    return skep(environment, new ClientApi(client), line, typed);
  }

  public abstract Run skep(Map<String, String> environment, Api api, String line, String... typed);

  /// For a command that waits for something that the test does meanwhile.
  public CompletableFuture<Run> inBackground(String line) {
    return inBackground(new ClientApi(client()), line);
  }

  public abstract CompletableFuture<Run> inBackground(Api api, String line);

  /// Like [skep.base.testing.Await#await], in the time of this swarm.
  public abstract void await(Supplier<String> what, BooleanSupplier condition);

  public void await(String what, BooleanSupplier condition) {
    await(() -> what, condition);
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

  /// Stops a daemon without telling the others. Scripted containers keep running.
  public abstract void killDaemon(int node) throws IOException;

  public abstract void startDaemon(int node) throws IOException;

  protected abstract void stopDaemons() throws IOException;

  @Override
  public void close() throws IOException {
    stopDaemons();
    hosts.forEach(host -> host.engine().powerOff());
    Directories.deleteTree(directory);
  }
}
