package skep.core.routing;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.ComparedRoute;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.AuthService;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.table.VersionTasks;
import skep.model.ClientAddress;
import skep.model.ClusterSpec.IngressConfig;
import skep.model.DatabasePorts;
import skep.model.IpRange;
import skep.model.Maintenance;
import skep.model.Middleware;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.PortConfig.IngressOptions;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.Trial;

/// Computes the backends of published ports: every task that is running and healthy, should
/// continue to run, and is on a node that is not Down. Pure: everything is in the state, so every
/// leader computes the same.
public final class IngressRouter {
  /// Node label with more source addresses of the node, separated by commas: those that only a NAT
  /// knows.
  public static final String ADDRESS_LABEL = Node.ADDRESS_LABEL;

  private IngressRouter() {}

  /// Source addresses of the swarm's nodes: their own, the one that the leader sees, and those in
  /// {@link #ADDRESS_LABEL}. A node that joins has only the address that it advertised until it has
  /// reported its own. Empty, which means unknown, until any node has.
  public static SortedSet<String> nodeAddresses(ClusterState state) {
    var addresses = new TreeSet<String>();
    if (state.nodes().values().stream()
        .allMatch(node -> node.description().addresses().isEmpty())) {
      return addresses;
    }
    for (var node : state.nodes().values()) {
      node.description().addresses().stream()
          .filter(address -> !isSubnet(address))
          .forEach(address -> addresses.add(IpRange.withoutLength(address)));
      addresses.add(node.status().addr());
      addresses.add(node.address());
      if (state.hasPortTunnels()) {
        node.tunnelAddress().ifPresent(addresses::add);
      }
      addresses.addAll(node.labelledAddresses());
    }
    addresses.remove("");
    return addresses;
  }

  /// Nodes report Docker's bridges like this. With IPv6, a host may have a subnet's first address.
  private static boolean isSubnet(String address) {
    return IpRange.parse(address)
        .filter(range -> range.isV4() && range.size() > 2 && range.toString().equals(address))
        .isPresent();
  }

  /// All routes of the swarm.
  public static IngressTable table(ClusterState state, long version) {
    var routes = new ArrayList<PortRoute>();
    state.services().keySet().forEach(id -> routes.addAll(routes(state, id)));
    var http = httpRoutes(state);
    return new IngressTable(
        version, routes, httpPorts(state), http, PageConfigs.contents(state, http));
  }

  /// The ports of HTTP routes, with the proxies that are trusted there and the nodes that load
  /// balancers should avoid, which are the drained and the rebooting ones.
  public static HttpPorts httpPorts(ClusterState state) {
    var config = state.cluster().flatMap(cluster -> cluster.spec().ingress());
    var drained =
        state.nodes().values().stream()
            .filter(node -> node.spec().availability() == Availability.DRAIN || node.isRebooting())
            .map(Node::id)
            .toList();
    return HttpPorts.DEFAULT
        .behind(config.orElse(IngressConfig.DEFAULTS).proxies())
        .withDrained(drained);
  }

  /// All HTTP routes of the swarm. None while a service publishes one of their ports: a proxy of
  /// the users' own keeps its work.
  public static List<HttpRoute> httpRoutes(ClusterState state) {
    var wanted = wantedRoutes(state);
    return wanted.isEmpty() || httpPortOwner(state).isEmpty() ? wanted : List.of();
  }

  /// The service that publishes a port on which the swarm would answer HTTP routes.
  public static Optional<Service> httpPortOwner(ClusterState state) {
    return state.services().values().stream()
        .filter(service -> httpPort(service).isPresent())
        .findFirst();
  }

  /// What the labels of a service may refer to: the middlewares of all services and of files.
  public static SortedMap<String, String> sharedLabels(ClusterState state) {
    return sharedLabelsWithout(state, "");
  }

  /// The same as if the service with this name were removed.
  public static SortedMap<String, String> sharedLabelsWithout(ClusterState state, String name) {
    var shared = new TreeMap<String, String>();
    for (var service : state.services().values()) {
      if (!service.name().equals(name)) {
        shared.putAll(RouteLabels.shared(service.reachedSpec().labels()));
      }
    }
    state.all(Middleware.KIND).values().forEach(each -> shared.putAll(each.asLabels()));
    return shared;
  }

  /// The routes that services ask for. Of two services that ask for the same one, the older has it,
  /// unless both have routers of Traefik and the younger has the higher priority. An open route
  /// never replaces one that protects.
  public static List<HttpRoute> wantedRoutes(ClusterState state) {
    var asking = new ArrayList<Service>();
    for (var service : state.services().values()) {
      if (RouteLabels.areIn(service.reachedSpec().labels())) {
        asking.add(service);
      }
    }
    if (asking.isEmpty()) {
      return List.of();
    }
    var shared = sharedLabels(state);
    asking.sort(Comparator.comparing(Service::createdAt).thenComparing(Service::id));
    var routes = new TreeMap<Match, HttpRoute>();
    for (var service : asking) {
      for (var spec : RouteLabels.read(service.reachedSpec().labels(), shared).routes()) {
        var older = routes.get(spec.match());
        if (older == null || outranks(spec, older.spec())) {
          routes.put(spec.match(), httpRoute(state, service, spec, shared));
        }
      }
    }
    return List.copyOf(routes.values());
  }

  private static boolean outranks(RouteSpec younger, RouteSpec older) {
    return older.priority() > 0
        && younger.priority() > older.priority()
        && younger.wantsTls() == older.wantsTls()
        && (younger.protects() || !older.protects());
  }

  /// The service's port on which the swarm would answer HTTP routes. A freed port counts, or the
  /// swarm would take it for the labels of a proxy that is only stopped.
  public static Optional<PortConfig> httpPort(Service service) {
    return httpPort(service.ports()).or(() -> httpPort(service.freedPorts()));
  }

  /// The one of these ports on which the swarm answers HTTP routes.
  public static Optional<PortConfig> httpPort(List<PortConfig> ports) {
    return ports.stream()
        .filter(port -> port.protocol().equals("tcp"))
        .filter(port -> HttpPorts.DEFAULT.has(port.publishedPort()))
        .findFirst();
  }

  /// A route whose auth server cannot be identified is closed.
  private static HttpRoute httpRoute(
      ClusterState state, Service service, RouteSpec asked, SortedMap<String, String> shared) {
    var spec = asked;
    var authServices = new ArrayList<AuthService>();
    for (var auth : asked.guards().forwardAuths()) {
      try {
        var port = AuthServices.port(auth.server());
        AuthServices.of(state, service, auth.server())
            .map(
                server ->
                    new AuthService(
                        auth.address(),
                        server.id(),
                        backends(state, server, trusted(state, server), port, Optional::empty)))
            .ifPresent(authServices::add);
      } catch (IllegalArgumentException e) {
        spec = spec.withClosed(String.valueOf(e.getMessage()));
      }
    }
    var port = PortConfig.of("tcp", spec.targetPort(), 0, "ingress");
    Supplier<Optional<PortConfig>> earlier = () -> MovedPorts.ofRoute(service, asked, shared);
    var old = backends(state, service, trusted(state, service), port, earlier);
    var canaries = admitted(state, service, canaries(state, service));
    var fresh = backends(state, service, canaries, port, earlier);
    // A new route may lead to a port that only the canary has.
    boolean isNewPort =
        old.isEmpty() && trusted(state, service).stream().anyMatch(task -> isServing(state, task));
    var backends = isNewPort ? fresh : old;
    var canary =
        Trials.of(state, service)
            .canary()
            .filter(_ -> !old.isEmpty() && !fresh.isEmpty())
            .map(it -> new CanaryRoute(it.specVersion(), it.progress().rule().percent(), fresh));
    int holdMillis = PlannedGaps.holdMillis(state, service, backends);
    return new HttpRoute(
        spec,
        service.id(),
        service.name(),
        backends,
        authServices,
        holdMillis,
        canary,
        MaintainedRoutes.deciding(state, service, spec.match().host()).map(Maintenance::spec),
        PageConfigs.ids(state, service),
        comparedRoute(state, service, backends),
        RunningVersions.of(state, service).stream()
            .map(tasks -> new VersionTasks(asBackends(state, service, tasks, port, earlier)))
            .toList());
  }

  /// Present while tasks of the old and of the new version are among `backends`.
  private static Optional<ComparedRoute> comparedRoute(
      ClusterState state, Service service, List<Backend> backends) {
    var comparison =
        Trials.comparing(state, service.id(), service.specVersion()).flatMap(Trial::comparison);
    if (comparison.isEmpty()) {
      return Optional.empty();
    }
    var old = Trials.oldTasks(state, service).stream().map(Task::id).toList();
    var fresh = backends.stream().map(Backend::taskId).filter(id -> !old.contains(id)).toList();
    return fresh.isEmpty() || fresh.size() == backends.size()
        ? Optional.empty()
        : Optional.of(
            new ComparedRoute(service.specVersion(), comparison.get().followsVisitors(), fresh));
  }

  /// The tasks that get a share of the requests of routes, and no other traffic, also while no old
  /// task serves.
  public static List<Task> canaries(ClusterState state, Service service) {
    return Trials.of(state, service).canary().isEmpty()
        ? List.of()
        : state.tasksOfService(service.id()).values().stream()
            .filter(task -> !service.isOutdated(task, state::node))
            .toList();
  }

  /// The service's admitted tasks without its [#canaries].
  private static List<Task> trusted(ClusterState state, Service service) {
    var tasks = new ArrayList<>(state.tasksOfService(service.id()).values());
    tasks.removeAll(canaries(state, service));
    return admitted(state, service, tasks);
  }

  /// While an old task serves, a new one gets no visitors until the leader admits it.
  private static List<Task> admitted(ClusterState state, Service service, List<Task> tasks) {
    var withheld = Trials.withheld(state, service);
    return withheld.isEmpty()
            || Trials.oldTasks(state, service).stream().noneMatch(old -> isServing(state, old))
        ? tasks
        : tasks.stream().filter(task -> !withheld.contains(task)).toList();
  }

  /// All tasks that could serve the route, also canaries and those that are not admitted.
  public static List<Backend> candidates(ClusterState state, Service service, RouteSpec route) {
    var tasks = serving(state, List.copyOf(state.tasksOfService(service.id()).values()));
    var port = PortConfig.of("tcp", route.targetPort(), 0, "ingress");
    return asBackends(
        state, service, tasks, port, () -> MovedPorts.ofRoute(service, route, sharedLabels(state)));
  }

  /// The same for a published port.
  public static List<Backend> candidates(ClusterState state, Service service, PortConfig port) {
    var tasks = state.tasksOfService(service.id()).values().stream();
    return route(state, service, port, tasks.filter(task -> staysRunning(state, task)).toList())
        .backends();
  }

  /// @param earlier for tasks that lack `port`
  private static List<Backend> backends(
      ClusterState state,
      Service service,
      List<Task> tasks,
      PortConfig port,
      Supplier<Optional<PortConfig>> earlier) {
    return asBackends(state, service, listening(serving(state, tasks)), port, earlier);
  }

  private static List<Backend> asBackends(
      ClusterState state,
      Service service,
      List<Task> tasks,
      PortConfig port,
      Supplier<Optional<PortConfig>> earlier) {
    return tasks.stream()
        .flatMap(
            task ->
                backend(
                    state,
                    task,
                    MovedPorts.of(task, port, earlier),
                    SourceAddresses.ofRoute(service, task))
                    .stream())
        .toList();
  }

  /// Routes of one service, sorted by port; none if the service does not exist.
  public static List<PortRoute> routes(ClusterState state, String serviceId) {
    return state.service(serviceId).map(service -> routes(state, service)).orElse(List.of());
  }

  /// Whether a node's ingress may send connections to `task`: it runs and has published ports,
  /// whatever its desired state.
  public static boolean isReached(Task task) {
    return task.containerState() == TaskState.RUNNING
        && task.endpoint().ports().stream().anyMatch(port -> !port.isHostMode());
  }

  /// Like a name, a port leads to unhealthy tasks while there is no healthy one: refusing the
  /// connection helps nobody, and a restore may have to come through it.
  private static List<PortRoute> routes(ClusterState state, Service service) {
    var trusted = trusted(state, service);
    var healthy = listening(serving(state, trusted));
    var tasks =
        healthy.isEmpty()
            ? trusted.stream().filter(task -> staysRunning(state, task)).toList()
            : healthy;
    return service.ports().stream()
        .filter(port -> !port.isHostMode() && port.publishedPort() != 0)
        .map(port -> route(state, service, port, tasks))
        .sorted((one, other) -> one.published().compareTo(other.published()))
        .toList();
  }

  private static PortRoute route(
      ClusterState state, Service service, PortConfig port, List<Task> tasks) {
    var backends =
        tasks.stream()
            .flatMap(
                task ->
                    backend(
                        state,
                        task,
                        MovedPorts.ofPort(service, task, port),
                        SourceAddresses.ofPort(service, task, port))
                        .stream())
            .toList();
    return new PortRoute(
        new PublishedPort(port.publishedPort(), port.protocol()),
        service.id(),
        service.spec().name(),
        port.targetPort(),
        options(service, port),
        backends,
        port.protocol().equals("tcp") ? PlannedGaps.holdMillis(state, service, backends) : 0);
  }

  private static RouteOptions options(Service service, PortConfig port) {
    var asked = port.ingress().orElse(IngressOptions.NONE);
    return new RouteOptions(
        asked.proxyProtocol().isPresent(),
        asked.clientAddress().isPresent(),
        asked.accelerate().isPresent(),
        port.hostIps(),
        DatabasePorts.isExposed(service.spec(), port),
        service.leavesClosed(port));
  }

  /// Whether new connections may go to `task`: it runs, is healthy and is to stay, on a node that
  /// is not Down.
  public static boolean isServing(ClusterState state, Task task) {
    return staysRunning(state, task) && task.unhealthy().isEmpty();
  }

  /// Those of `tasks` that get new connections. Not every node reaches a task on a node that
  /// [Node#isCutOff], so such a task counts only while no other serves.
  public static List<Task> serving(ClusterState state, List<Task> tasks) {
    var serving = tasks.stream().filter(task -> isServing(state, task)).toList();
    return !serving.isEmpty()
        ? serving
        : tasks.stream()
            .filter(
                task ->
                    isKept(state, task)
                        && task.containerState() == TaskState.RUNNING
                        && task.unhealthy().isEmpty())
            .toList();
  }

  /// Those of the [#serving] tasks that get no connections after all, because they do not listen
  /// yet and another one does.
  public static List<Task> withheld(List<Task> serving) {
    var silent =
        serving.stream()
            .filter(it -> it.status().cause().kind() == CauseKind.NOT_LISTENING)
            .toList();
    return silent.size() < serving.size() ? silent : List.of();
  }

  private static List<Task> listening(List<Task> serving) {
    var withheld = withheld(serving);
    return serving.stream().filter(task -> !withheld.contains(task)).toList();
  }

  /// Whether `task` stays on a node that [Node#isCutOff], because no other node can take it.
  public static boolean isKept(ClusterState state, Task task) {
    return task.isLive() && task.nodeId().flatMap(state::node).filter(Node::isCutOff).isPresent();
  }

  private static boolean staysRunning(ClusterState state, Task task) {
    return task.isLive() && isRunning(state, task);
  }

  /// Whether the container of `task` runs on a node that is not Down, whatever its desired state.
  static boolean isRunning(ClusterState state, Task task) {
    return task.containerState() == TaskState.RUNNING
        && task.nodeId()
            .flatMap(state::node)
            .filter(node -> node.status().state() != NodeState.DOWN)
            .isPresent();
  }

  /// Where other nodes reach the tasks of `node`; empty: unknown, or only unencrypted although the
  /// swarm encrypts.
  private static String dialled(ClusterState state, Node node) {
    if (!state.encryptsPorts()) {
      return node.address();
    }
    return node.description().tunnelObstacle().isEmpty() ? node.tunnelAddress().orElse("") : "";
  }

  /// Empty while the task's node has not assigned the port, or nobody reaches the node.
  private static Optional<Backend> backend(
      ClusterState state, Task task, PortConfig port, ClientAddress source) {
    var found = task.status().portStatus().flatMap(PortStatus::ingress);
    var node = task.nodeId().flatMap(state::node);
    var dialled = node.map(on -> dialled(state, on)).orElse("");
    if (found.isEmpty() || node.isEmpty() || dialled.isEmpty()) {
      return Optional.empty();
    }
    IngressAddress at = found.get();
    return at.ports().stream()
        .filter(given -> given.target().equals(port.target()))
        .findFirst()
        .map(
            given ->
                new Backend(
                    task.id(),
                    node.get().id(),
                    dialled,
                    given.publishedPort(),
                    at.address(),
                    port.targetPort(),
                    source));
  }
}
