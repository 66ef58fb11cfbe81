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
import skep.model.ClusterSpec.IngressConfig;
import skep.model.IpRange;
import skep.model.Maintenance;
import skep.model.Middleware;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.PortConfig.IngressOptions;
import skep.model.PrivatePorts;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.Trial;
import skep.model.TunnelUse;
import skep.spec.ClientAddress;

/// Computes where the nodes' proxies send traffic: the *backends* (tasks) of each published port
/// and each HTTP route.
///
/// After a commit, the leader's `IngressFeed` calls [#routes] for the affected services and
/// [#httpRoutes] for the whole swarm, and the dispatcher sends the differences to every node. The
/// API calls [#table] to show the same routes to users.
///
/// - A task gets traffic while it is running, healthy, meant to keep running, and on a node that is
///   not Down ([#isServing]). A task on a node that is only Disconnected keeps its traffic.
/// - If no task qualifies, traffic goes to the tasks on Down nodes that another manager still
///   reaches. If there are none either, a published port, but not an HTTP route, uses unhealthy
///   tasks.
/// - A task that does not listen yet gets no traffic while another task listens.
/// - A canary gets a share of the requests of HTTP routes, and nothing from published ports.
/// - All functions are pure and read only the replicated state, so every leader computes the same
///   routes.
public final class IngressRouter {
  private IngressRouter() {}

  /// Returns the addresses from which the swarm's nodes may connect: the addresses that each node
  /// reports or advertises, the address that the leader sees, and those in [Node#ADDRESS_LABEL],
  /// such as that of a NAT gateway. A node that is joining has only its advertised address. Until
  /// some node has reported its addresses, the result is empty, which means unknown.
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
      if (state.tunnelUse().includes(TunnelUse.IDLE)) {
        node.tunnelAddress().ifPresent(addresses::add);
      }
      addresses.addAll(node.labelledAddresses());
    }
    addresses.remove("");
    return addresses;
  }

  /// Returns whether `address` names an IPv4 subnet rather than a host; nodes report Docker's
  /// bridges in that form. IPv6 is excluded, because there a host may have a subnet's first
  /// address.
  private static boolean isSubnet(String address) {
    return IpRange.parse(address)
        .filter(range -> range.isV4() && range.size() > 2 && range.toString().equals(address))
        .isPresent();
  }

  /// Returns the complete ingress table, with all published ports and HTTP routes of the swarm.
  public static IngressTable table(ClusterState state, long version) {
    var routes = new ArrayList<PortRoute>();
    state.services().keySet().forEach(id -> routes.addAll(routes(state, id)));
    var http = httpRoutes(state);
    return new IngressTable(
        version, routes, httpPorts(state), http, PageConfigs.contents(state, http));
  }

  /// Returns the settings of the ports that serve HTTP routes. The settings name the trusted
  /// upstream proxies, and the drained or rebooting nodes, which external load balancers should
  /// avoid.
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

  /// Returns the HTTP routes that the swarm serves. The list is empty while a service publishes one
  /// of the HTTP ports itself, so that a user's own reverse proxy keeps its traffic.
  public static List<HttpRoute> httpRoutes(ClusterState state) {
    var wanted = wantedRoutes(state);
    return wanted.isEmpty() || httpPortOwner(state).isEmpty() ? wanted : List.of();
  }

  /// Returns a service that publishes one of the ports on which the swarm would serve HTTP routes.
  public static Optional<Service> httpPortOwner(ClusterState state) {
    return state.services().values().stream()
        .filter(service -> httpPort(service).isPresent())
        .findFirst();
  }

  /// Returns the middleware definitions to which the route labels of any service may refer. They
  /// come from the labels of all services and from stored middlewares.
  public static SortedMap<String, String> sharedLabels(ClusterState state) {
    return sharedLabelsWithout(state, "");
  }

  /// Returns the [#sharedLabels] that would remain if the service called `name` were removed.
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

  /// Returns the HTTP routes that the services' labels request, whether or not the swarm can serve
  /// them. If two services request the same route, the older service gets it, unless the younger
  /// service's route [#outranks] it.
  public static List<HttpRoute> wantedRoutes(ClusterState state) {
    var routedServices = new ArrayList<Service>();
    for (var service : state.services().values()) {
      if (RouteLabels.areIn(service.reachedSpec().labels())) {
        routedServices.add(service);
      }
    }
    if (routedServices.isEmpty()) {
      return List.of();
    }
    var shared = sharedLabels(state);
    routedServices.sort(Comparator.comparing(Service::createdAt).thenComparing(Service::id));
    var routes = new TreeMap<Match, HttpRoute>();
    for (var service : routedServices) {
      for (var spec : RouteLabels.read(service.routeLabels(), shared).routes()) {
        var older = routes.get(spec.match());
        if (older == null || outranks(spec, older.spec())) {
          routes.put(spec.match(), httpRoute(state, service, spec, shared));
        }
      }
    }
    return List.copyOf(routes.values());
  }

  /// Returns whether the younger of two conflicting routes wins. Both must be Traefik routers with
  /// the same need for TLS, and the younger must have the higher priority. A route that is open to
  /// everyone never replaces a route that restricts access.
  private static boolean outranks(RouteSpec younger, RouteSpec older) {
    return older.priority() > 0
        && younger.priority() > older.priority()
        && younger.wantsTls() == older.wantsTls()
        && (younger.protects() || !older.protects());
  }

  /// Returns the port of `service` that the swarm would need for HTTP routes, if any. A port that
  /// the service has released while it is stopped counts too. Otherwise, whenever a user's own
  /// reverse proxy was stopped, the swarm would take over its port and serve the routes meant for
  /// that proxy.
  public static Optional<PortConfig> httpPort(Service service) {
    return httpPort(service.ports()).or(() -> httpPort(service.freedPorts()));
  }

  /// Returns the first of `ports` that publishes a TCP port on which the swarm serves HTTP routes.
  public static Optional<PortConfig> httpPort(List<PortConfig> ports) {
    return ports.stream()
        .filter(port -> port.protocol().equals("tcp"))
        .filter(port -> HttpPorts.DEFAULT.has(port.publishedPort()))
        .findFirst();
  }

  /// Builds one HTTP route with its backends. If the route's authentication server cannot be
  /// identified, the route is closed to all clients.
  private static HttpRoute httpRoute(
      ClusterState state, Service service, RouteSpec requested, SortedMap<String, String> shared) {
    var spec = requested;
    var authServices = new ArrayList<AuthService>();
    for (var auth : requested.guards().forwardAuths()) {
      try {
        var port = AuthServices.port(auth.server());
        AuthServices.of(state, service, auth.server())
            .map(server ->
                new AuthService(
                    auth.address(),
                    server.id(),
                    backends(state, server, regularTasks(state, server), port, Optional::empty)))
            .ifPresent(authServices::add);
      } catch (IllegalArgumentException e) {
        spec = spec.withClosed(String.valueOf(e.getMessage()));
      }
    }
    var port = PortConfig.of("tcp", spec.targetPort(), 0, "ingress");
    Supplier<Optional<PortConfig>> previousPort =
        () -> MovedPorts.ofRoute(service, requested, shared);
    var regularBackends =
        backends(state, service, regularTasks(state, service), port, previousPort);
    var canaries = admitted(state, service, canaries(state, service));
    var canaryBackends = backends(state, service, canaries, port, previousPort);
    // A new route may lead to a port that only the canary has. The canary is then the only backend.
    boolean isNewPort =
        regularBackends.isEmpty()
            && regularTasks(state, service).stream().anyMatch(task -> isServing(state, task));
    var backends = isNewPort ? canaryBackends : regularBackends;
    var canary =
        Trials.of(state, service)
            .canary()
            .filter(_ -> !regularBackends.isEmpty() && !canaryBackends.isEmpty())
            .map(it ->
                new CanaryRoute(it.specVersion(), it.progress().rule().percent(), canaryBackends));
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
            .map(tasks -> new VersionTasks(asBackends(state, service, tasks, port, previousPort)))
            .toList());
  }

  /// Returns which of `backends` run the new version, so that proxies can count the responses of
  /// the old and the new version separately. Returns empty unless an update is comparing the
  /// versions and `backends` contains both.
  private static Optional<ComparedRoute> comparedRoute(
      ClusterState state, Service service, List<Backend> backends) {
    var comparison =
        Trials.comparing(state, service.id(), service.specVersion()).flatMap(Trial::comparison);
    if (comparison.isEmpty()) {
      return Optional.empty();
    }
    var oldIds = Trials.oldTasks(state, service).stream().map(Task::id).toList();
    var newIds = backends.stream().map(Backend::taskId).filter(id -> !oldIds.contains(id)).toList();
    return newIds.isEmpty() || newIds.size() == backends.size()
        ? Optional.empty()
        : Optional.of(
            new ComparedRoute(service.specVersion(), comparison.get().followsVisitors(), newIds));
  }

  /// Returns the tasks of the new version while the service's update is in its canary phase. These
  /// tasks get a share of the requests of HTTP routes. They get no other traffic, even while no old
  /// task is serving.
  public static List<Task> canaries(ClusterState state, Service service) {
    return Trials.of(state, service).canary().isEmpty()
        ? List.of()
        : state.tasksOfService(service.id()).values().stream()
            .filter(task -> !service.isOutdated(task, state::node))
            .toList();
  }

  /// Returns the tasks of the service that are [#admitted] and are not [#canaries].
  private static List<Task> regularTasks(ClusterState state, Service service) {
    var tasks = new ArrayList<>(state.tasksOfService(service.id()).values());
    tasks.removeAll(canaries(state, service));
    return admitted(state, service, tasks);
  }

  /// Returns `tasks` without the tasks of a new version that the leader has not yet admitted to
  /// traffic. If no old task is serving, all tasks are admitted.
  private static List<Task> admitted(ClusterState state, Service service, List<Task> tasks) {
    var withheld = Trials.withheld(state, service);
    return withheld.isEmpty()
            || Trials.oldTasks(state, service).stream().noneMatch(old -> isServing(state, old))
        ? tasks
        : tasks.stream().filter(task -> !withheld.contains(task)).toList();
  }

  /// Returns a backend for every task that could serve the HTTP route, including canaries and tasks
  /// that are not yet admitted to traffic.
  public static List<Backend> candidates(ClusterState state, Service service, RouteSpec route) {
    var tasks = serving(state, List.copyOf(state.tasksOfService(service.id()).values()));
    var port = PortConfig.of("tcp", route.targetPort(), 0, "ingress");
    return asBackends(
        state, service, tasks, port, () -> MovedPorts.ofRoute(service, route, sharedLabels(state)));
  }

  /// Returns a backend for every running task that could serve the published port, including
  /// canaries, unhealthy tasks, and tasks that are not yet admitted to traffic.
  public static List<Backend> candidates(ClusterState state, Service service, PortConfig port) {
    var tasks = state.tasksOfService(service.id()).values().stream();
    return route(state, service, port, tasks.filter(task -> staysRunning(state, task)).toList())
        .backends();
  }

  /// Returns the backends of an HTTP route among `tasks`, which are the tasks that serve and
  /// listen.
  ///
  /// @param previousPort the route's target port before an update, for old tasks that lack `port`
  private static List<Backend> backends(
      ClusterState state,
      Service service,
      List<Task> tasks,
      PortConfig port,
      Supplier<Optional<PortConfig>> previousPort) {
    return asBackends(state, service, listening(serving(state, tasks)), port, previousPort);
  }

  private static List<Backend> asBackends(
      ClusterState state,
      Service service,
      List<Task> tasks,
      PortConfig port,
      Supplier<Optional<PortConfig>> previousPort) {
    return tasks.stream()
        .flatMap(task ->
            backend(
                state,
                task,
                MovedPorts.of(task, port, previousPort),
                SourceAddresses.ofRoute(service, task))
                .stream())
        .toList();
  }

  /// Returns the routes of a service's published ports, sorted by port; none if the service does
  /// not exist.
  public static List<PortRoute> routes(ClusterState state, String serviceId) {
    return state.service(serviceId).map(service -> routes(state, service)).orElse(List.of());
  }

  /// Returns whether a proxy may still be sending connections to `task`. That is so if the task
  /// runs and has ingress ports, even if it has been told to stop.
  public static boolean isReached(Task task) {
    return task.containerState() == TaskState.RUNNING
        && task.endpoint().ports().stream().anyMatch(port -> !port.isHostMode());
  }

  /// Returns the routes of a service's published ports. While no task is healthy, a port leads to
  /// the unhealthy tasks, as the service's DNS name does. Refusing the connection would help
  /// nobody, and an operator may need the port to restore the service's data.
  private static List<PortRoute> routes(ClusterState state, Service service) {
    var regularTasks = regularTasks(state, service);
    var healthy = listening(serving(state, regularTasks));
    var tasks =
        healthy.isEmpty()
            ? regularTasks.stream().filter(task -> staysRunning(state, task)).toList()
            : healthy;
    return service.requestedPorts().stream()
        .filter(port -> !port.isHostMode() && port.publishedPort() != 0)
        .map(port -> route(state, service, port, tasks))
        .sorted((one, other) -> one.published().compareTo(other.published()))
        .toList();
  }

  private static PortRoute route(
      ClusterState state, Service service, PortConfig port, List<Task> tasks) {
    var backends =
        tasks.stream()
            .flatMap(task ->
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
        options(state, service, port),
        backends,
        port.protocol().equals("tcp") ? PlannedGaps.holdMillis(state, service, backends) : 0);
  }

  private static RouteOptions options(ClusterState state, Service service, PortConfig port) {
    var requested = port.ingress().orElse(IngressOptions.NONE);
    var reached = service.withSpec(service.reachedSpec());
    boolean isConfined = reached.confines(port);
    var internal =
        reached.spec().taskTemplate().networkIds().stream()
            .filter(id ->
                state.object(Network.KIND, id).filter(it -> it.spec().isInternal()).isPresent())
            .toList();
    return new RouteOptions(
        requested.proxyProtocol().isPresent(),
        requested.clientAddress().isPresent(),
        requested.accelerate().isPresent(),
        reached.effective(port).hostIps(),
        isConfined || PrivatePorts.isPrivate(reached.spec(), port, internal),
        reached.leavesClosed(port),
        isConfined ? port.hostIps() : List.of());
  }

  /// Returns whether new connections may go to `task`: it is running, healthy, meant to keep
  /// running, and on a node that is not Down.
  public static boolean isServing(ClusterState state, Task task) {
    return staysRunning(state, task) && task.unhealthy().isEmpty();
  }

  /// Returns the tasks among `tasks` that may get new connections. If no task [#isServing], falls
  /// back to the healthy tasks on nodes that are cut off from the leader ([Node#isCutOff]). Those
  /// tasks are the last resort, because not every node can reach them.
  public static List<Task> serving(ClusterState state, List<Task> tasks) {
    var serving = tasks.stream().filter(task -> isServing(state, task)).toList();
    return !serving.isEmpty()
        ? serving
        : tasks.stream()
            .filter(task ->
                isKept(state, task)
                    && task.containerState() == TaskState.RUNNING
                    && task.unhealthy().isEmpty())
            .toList();
  }

  /// Returns the tasks among `serving` that must get no connections because they do not listen yet.
  /// If none of the tasks listens, no task is withheld.
  public static List<Task> withheld(List<Task> serving) {
    var notListening =
        serving.stream()
            .filter(it -> it.status().cause().kind() == CauseKind.NOT_LISTENING)
            .toList();
    return notListening.size() < serving.size() ? notListening : List.of();
  }

  private static List<Task> listening(List<Task> serving) {
    var withheld = withheld(serving);
    return serving.stream().filter(task -> !withheld.contains(task)).toList();
  }

  /// Returns whether `task` is still meant to run on a node that is cut off from the leader
  /// ([Node#isCutOff]). The leader keeps a task there when no other node can take it.
  public static boolean isKept(ClusterState state, Task task) {
    return task.isLive() && task.nodeId().flatMap(state::node).filter(Node::isCutOff).isPresent();
  }

  private static boolean staysRunning(ClusterState state, Task task) {
    return task.isLive() && isRunning(state, task);
  }

  /// Returns whether the container of `task` runs on a node that is not Down, whatever the task's
  /// desired state.
  static boolean isRunning(ClusterState state, Task task) {
    return task.containerState() == TaskState.RUNNING
        && task.nodeId()
            .flatMap(state::node)
            .filter(node -> node.status().state() != NodeState.DOWN)
            .isPresent();
  }

  /// Returns the backend through which proxies reach `port` of `task`. Returns empty until the
  /// task's agent has reported the port, and while the task's node has no usable address.
  private static Optional<Backend> backend(
      ClusterState state, Task task, PortConfig port, ClientAddress source) {
    var reported = task.status().portStatus().flatMap(PortStatus::ingress);
    var node = task.nodeId().flatMap(state::node);
    var address = node.map(Node::address).orElse("");
    var tunnelAddress = node.flatMap(Node::tunnelAddress).orElse("");
    boolean isEncrypted = state.usesTunnel(TunnelUse.PORTS);
    if (reported.isEmpty()
        || node.isEmpty()
        || address.isEmpty()
        || (isEncrypted && tunnelAddress.isEmpty())) {
      return Optional.empty();
    }
    IngressAddress ingress = reported.get();
    return ingress.ports().stream()
        .filter(mapping -> mapping.target().equals(port.target()))
        .findFirst()
        .map(mapping ->
            new Backend(
                task.id(),
                node.get().id(),
                address,
                mapping.publishedPort(),
                ingress.address(),
                port.targetPort(),
                source))
        .map(backend -> isEncrypted ? backend.throughTunnel(tunnelAddress) : backend);
  }
}
