package skep.ingress.table;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.model.Fields;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.PortConfig;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.TrustedProxies;
import skep.spec.ClientAddress;

/// All published ports and HTTP routes of the swarm with the tasks behind them. Every node serves
/// the same table.
///
/// @param version rising; of one leader's tables, so two leaders' versions do not compare
/// @param routes one per published port, in order of the port
/// @param httpPorts on which nodes answer the HTTP routes; nobody listens there without any
/// @param httpRoutes in order of host name and path
/// @param pages the routes' own pages in base64, by id; many routes may share one
@Json
public record IngressTable(
    @Json.Property("Version") long version,
    @Json.Property("Routes") List<PortRoute> routes,
    @Json.Property("HttpPorts") HttpPorts httpPorts,
    @Json.Property("HttpRoutes") List<HttpRoute> httpRoutes,
    @Json.Property("Pages") SortedMap<String, String> pages) {

  public static final IngressTable EMPTY = new IngressTable(0, List.of());

  @Json.Creator
  public IngressTable {
    pages = Fields.map(pages);
    httpPorts = Fields.or(httpPorts, HttpPorts.DEFAULT);
    httpRoutes =
        Fields.list(httpRoutes).stream().sorted(Comparator.comparing(HttpRoute::match)).toList();
    routes = routes.stream().sorted(Comparator.comparing(PortRoute::published)).toList();
    for (int i = 1; i < routes.size(); i++) {
      if (routes.get(i).published().equals(routes.get(i - 1).published())) {
        throw new IllegalArgumentException(routes.get(i).published() + " has two routes");
      }
    }
  }

  /// Without HTTP routes.
  public IngressTable(long version, List<PortRoute> routes) {
    this(version, routes, HttpPorts.DEFAULT, List.of(), new TreeMap<>());
  }

  /// The same HTTP routes with other ports.
  public IngressTable withRoutes(List<PortRoute> others) {
    return new IngressTable(version, others, httpPorts, httpRoutes, pages);
  }

  /// Whether nodes open no port.
  public boolean isEmpty() {
    return routes.isEmpty() && httpRoutes.isEmpty();
  }

  public SortedMap<PublishedPort, PortRoute> byPort() {
    var byPort = new TreeMap<PublishedPort, PortRoute>();
    routes.forEach(route -> byPort.put(route.published(), route));
    return Collections.unmodifiableSortedMap(byPort);
  }

  /// A published port with its tasks. The port stays open without tasks: clients are refused or
  /// wait, and no other program can take the port meanwhile.
  ///
  /// @param targetPort inside the containers
  /// @param backends tasks that are running, healthy and should stay, in order of task id
  /// @param holdMillis how long a connection may wait for a task, while skep itself replaces or
  ///   moves the service's tasks; 0: it fails at once
  @Json
  @RecordBuilder
  public record PortRoute(
      @Json.Property("Published") PublishedPort published,
      @Json.Property("ServiceID") String serviceId,
      @Json.Property("ServiceName") String serviceName,
      @Json.Property("TargetPort") int targetPort,
      @Json.Property("Options") RouteOptions options,
      @Json.Property("Backends") List<Backend> backends,
      @Json.Property("HoldMs") int holdMillis)
      implements PortRouteBuilder.With {

    public PortRoute {
      backends = backends.stream().sorted(Comparator.comparing(Backend::taskId)).toList();
    }
  }

  /// An HTTP route with the tasks behind it. Every node answers it on the swarm's HTTP ports.
  ///
  /// @param backends tasks that are running, healthy and should stay, in order of task id
  /// @param authServices those of its auth servers that are services of the swarm
  /// @param holdMillis see {@link PortRoute#holdMillis}
  /// @param canary its tasks are not among `backends`
  /// @param maintenance empty: all clients reach the tasks
  /// @param pages ids in {@link IngressTable#pages}, by {@link skep.spec.RoutePage#key}
  /// @param compared present while an update without a canary has old and new `backends`
  /// @param versions the tasks that may be asked for a missing file, including those that have yet
  ///   to enter `backends` or have left it; empty unless at least two versions have such tasks
  @Json
  @RecordBuilder
  public record HttpRoute(
      @Json.Property("Spec") RouteSpec spec,
      @Json.Property("ServiceID") String serviceId,
      @Json.Property("ServiceName") String serviceName,
      @Json.Property("Backends") List<Backend> backends,
      @Json.Property("AuthServices") List<AuthService> authServices,
      @Json.Property("HoldMs") int holdMillis,
      @Json.Property("Canary") Optional<CanaryRoute> canary,
      @Json.Property("Maintenance") Optional<MaintenanceSpec> maintenance,
      @Json.Property("Pages") SortedMap<String, String> pages,
      @Json.Property("Compared") Optional<ComparedRoute> compared,
      @Json.Property("Versions") List<VersionTasks> versions)
      implements HttpRouteBuilder.With {

    public HttpRoute {
      versions = Fields.list(versions).stream().filter(it -> !it.backends().isEmpty()).toList();
      versions = versions.size() < 2 ? List.of() : versions;
      compared = Fields.option(compared);
      authServices = Fields.list(authServices);
      canary = Fields.option(canary);
      maintenance = Fields.option(maintenance);
      pages = Fields.map(pages);
      spec = Fields.need(spec, "Spec");
      serviceId = Fields.text(serviceId);
      serviceName = Fields.text(serviceName);
      backends =
          Fields.list(backends).stream().sorted(Comparator.comparing(Backend::taskId)).toList();
    }

    public Match match() {
      return spec.match();
    }

    /// The ids of the pages of all these routes.
    public static SortedSet<String> pageIds(Collection<HttpRoute> routes) {
      var ids = new TreeSet<String>();
      routes.forEach(route -> ids.addAll(route.pages.values()));
      return ids;
    }

    /// Returns this route after removing from [#versions] the tasks whose ids match `isExcluded`.
    public HttpRoute withoutInVersions(Predicate<String> isExcluded) {
      var rest = versions.stream().map(version -> version.without(isExcluded)).toList();
      return rest.equals(versions) ? this : withVersions(rest);
    }

    /// Whether nodes count the requests of two versions.
    public boolean isOnTrial() {
      return canary.isPresent() || compared.isPresent();
    }
  }

  /// The tasks behind an address of forward auth.
  ///
  /// @param address as the route has it
  @Json
  public record AuthService(
      @Json.Property("Address") String address,
      @Json.Property("ServiceID") String serviceId,
      @Json.Property("Backends") List<Backend> backends) {
    public AuthService {
      address = Fields.text(address);
      serviceId = Fields.text(serviceId);
      backends = Fields.list(backends);
    }
  }

  /// The ports on which every node answers routes.
  ///
  /// @param plain for HTTP
  /// @param tls for HTTPS
  /// @param proxies that are trusted on them
  /// @param drained ids of the nodes that tell load balancers to send no clients
  @Json
  public record HttpPorts(
      @Json.Property("Plain") int plain,
      @Json.Property("Tls") int tls,
      @Json.Property("Proxies") TrustedProxies proxies,
      @Json.Property("Drained") List<String> drained) {
    public static final HttpPorts DEFAULT = new HttpPorts(80, 443);

    @Json.Creator
    public HttpPorts {
      proxies = Fields.or(proxies, TrustedProxies.NONE);
      drained = Fields.list(drained);
    }

    public HttpPorts(int plain, int tls) {
      this(plain, tls, TrustedProxies.NONE, List.of());
    }

    public HttpPorts behind(TrustedProxies others) {
      return new HttpPorts(plain, tls, others, drained);
    }

    public HttpPorts withDrained(List<String> nodeIds) {
      return new HttpPorts(plain, tls, proxies, nodeIds);
    }

    /// The ports that a route needs; the last is the one for its requests.
    public List<PublishedPort> of(RouteSpec route) {
      return route.wantsTls()
          ? List.of(PublishedPort.tcp(plain), PublishedPort.tcp(tls))
          : List.of(PublishedPort.tcp(plain));
    }

    public boolean has(int port) {
      return port == plain || port == tls;
    }
  }

  /// What changed in the routes between two versions of the table.
  ///
  /// @param routes new or changed
  /// @param removed routes that are gone
  /// @param pages those that the earlier version lacks; a page goes with its last route
  @Json
  public record HttpChange(
      @Json.Property("Ports") HttpPorts ports,
      @Json.Property("Routes") List<HttpRoute> routes,
      @Json.Property("Removed") List<Match> removed,
      @Json.Property("Pages") SortedMap<String, String> pages) {
    public static final HttpChange NONE = new HttpChange(HttpPorts.DEFAULT, List.of(), List.of());

    @Json.Creator
    public HttpChange {
      pages = Fields.map(pages);
      ports = Fields.or(ports, HttpPorts.DEFAULT);
      routes = Fields.list(routes);
      removed = Fields.list(removed);
    }

    /// Without new pages.
    public HttpChange(HttpPorts ports, List<HttpRoute> routes, List<Match> removed) {
      this(ports, routes, removed, Fields.map(null));
    }
  }

  /// Options of a published port.
  ///
  /// @param isProxyProtocol whether connections to tasks begin with a PROXY protocol v2 header
  /// @param isClientAddressKept whether tasks see the client's address, if the node supports it
  /// @param isAccelerated whether the kernel (nftables) may forward connections without the proxy
  /// @param hostIps the only addresses on which a node opens the port, as in {@link PortConfig}
  /// @param isDatabase whether the port is private, as a database's, and not declared public
  /// @param isLeftClosed whether nodes leave the port closed in the host's firewall
  /// @param requestedIps for a port that [#isConfined], the addresses that its service asks for
  @Json
  public record RouteOptions(
      @Json.Property("ProxyProtocol") boolean isProxyProtocol,
      @Json.Property("KeepClientAddress") boolean isClientAddressKept,
      @Json.Property("Accelerate") boolean isAccelerated,
      @Json.Property("HostIPs") List<String> hostIps,
      @Json.Property("Database") boolean isDatabase,
      @Json.Property("LeftClosed") boolean isLeftClosed,
      @Json.Property("RequestedIPs") List<String> requestedIps) {

    public static final RouteOptions NONE =
        new RouteOptions(false, false, false, List.of(), false, false);

    public RouteOptions {
      hostIps = Fields.list(hostIps);
      requestedIps = Fields.list(requestedIps);
    }

    /// For a port that is not confined.
    public RouteOptions(
        boolean isProxyProtocol,
        boolean isClientAddressKept,
        boolean isAccelerated,
        List<String> hostIps,
        boolean isDatabase,
        boolean isLeftClosed) {
      this(
          isProxyProtocol,
          isClientAddressKept,
          isAccelerated,
          hostIps,
          isDatabase,
          isLeftClosed,
          List.of());
    }

    /// Whether the port is on the loopback address only because it is private.
    public boolean isConfined() {
      return isDatabase && PortConfig.areLoopback(hostIps);
    }

    /// Returns these options with the addresses that the service asks for.
    public RouteOptions asRequested() {
      return new RouteOptions(
          isProxyProtocol,
          isClientAddressKept,
          isAccelerated,
          requestedIps,
          isDatabase,
          isLeftClosed);
    }
  }

  /// A port that every node of the swarm serves.
  ///
  /// @param port 1 to 65535
  /// @param protocol tcp or udp
  @Json
  public record PublishedPort(
      @Json.Property("Port") int port, @Json.Property("Protocol") String protocol)
      implements Comparable<PublishedPort> {

    public PublishedPort {
      protocol = Fields.need(protocol, "Protocol");
    }

    private static final Comparator<PublishedPort> ORDER =
        Comparator.comparingInt(PublishedPort::port).thenComparing(PublishedPort::protocol);

    public static PublishedPort tcp(int port) {
      return new PublishedPort(port, "tcp");
    }

    @Override
    public int compareTo(PublishedPort other) {
      return ORDER.compare(this, other);
    }

    /// `80/tcp`.
    @Override
    public String toString() {
      return port + "/" + protocol;
    }
  }

  /// A task behind a published port. Every node gets the same record; the dialled address depends
  /// on whether the task is on the same node.
  ///
  /// @param nodeId of the task's node
  /// @param address of the task's node for other nodes: an IP address, never a name
  /// @param port on the task's node that leads to the container
  /// @param localAddress of the container, reachable from its own node only; empty if it has none:
  ///   then its node dials `port` at its own address
  /// @param localPort inside the container
  /// @param source of connections from its own node
  /// @param outerAddress of the task's node outside the tunnel, if `address` is inside
  @Json
  @RecordBuilder
  public record Backend(
      @Json.Property("TaskID") String taskId,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Address") String address,
      @Json.Property("Port") int port,
      @Json.Property("LocalAddress") String localAddress,
      @Json.Property("LocalPort") int localPort,
      @Json.Property("Source") ClientAddress source,
      @Json.Property("OuterAddress") Optional<String> outerAddress)
      implements BackendBuilder.With {

    public Backend {
      source = Fields.or(source, ClientAddress.GATEWAY);
      outerAddress = Fields.option(outerAddress);
    }

    /// A task that other nodes reach without the tunnel.
    public Backend(
        String taskId,
        String nodeId,
        String address,
        int port,
        String localAddress,
        int localPort,
        ClientAddress source) {
      this(taskId, nodeId, address, port, localAddress, localPort, source, Optional.empty());
    }

    /// The same task, which other nodes reach at its node's address in the tunnel.
    public Backend throughTunnel(String tunnelAddress) {
      return withOuterAddress(Optional.of(address)).withAddress(tunnelAddress);
    }

    /// The address of the task's node in the swarm.
    public String nodeAddress() {
      return outerAddress.orElse(address);
    }

    /// Whether the task sees the addresses of the clients of node `node`.
    public boolean seesClientsOf(String node) {
      return source == ClientAddress.KEEP && isDirectFrom(node);
    }

    /// The same task, which sees its node in place of clients.
    public Backend withoutClients() {
      return source == ClientAddress.KEEP ? withSource(ClientAddress.NODE) : this;
    }

    /// Whether the task runs on the node with this id.
    public boolean isOn(String node) {
      return nodeId.equals(node);
    }

    /// The IP address at which node `node` reaches the task.
    public String addressFrom(String node) {
      if (isDirectFrom(node)) {
        return localAddress;
      }
      return isOn(node) ? nodeAddress() : address;
    }

    /// The port at which node `node` reaches the task.
    public int portFrom(String node) {
      return isDirectFrom(node) ? localPort : port;
    }

    private boolean isDirectFrom(String node) {
      return isOn(node) && !localAddress.isEmpty();
    }
  }
}
