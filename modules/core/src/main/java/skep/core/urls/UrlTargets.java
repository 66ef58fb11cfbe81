package skep.core.urls;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.core.urls.WebPorts.Expectation;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Node;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.model.StatusTexts;
import skep.spec.DiscoveryRole;

/// Chooses the URLs by which the leader checks services: each route, or without routes the
/// published port that looks most like a web server's.
public final class UrlTargets {
  private UrlTargets() {}

  /// One URL, and the tasks behind it.
  ///
  /// @param name for people: the URL of a route, or `port 8080`
  /// @param port inside the containers
  /// @param mustListen false for a port that may be unused
  /// @param mayLackSite whether it may be a project's own proxy, which responds to a node's address
  ///   with 503
  @RecordBuilder
  public record UrlTarget(
      String service,
      String name,
      Optional<Match> route,
      int port,
      ProbeRequest request,
      Expectation expected,
      boolean mustListen,
      boolean mayLackSite,
      List<Backend> backends)
      implements UrlTargetBuilder.With {
    private static final int UNAVAILABLE = 503;

    /// A web application's first response may compile or fill caches.
    public Duration requestTimeout() {
      return Duration.ofSeconds(expected.compareTo(Expectation.STANDARD) >= 0 ? 30 : 2);
    }

    /// The same, once its old tasks have given this reply. Any status shows that a port is a URL.
    public UrlTarget after(ProbeReply reply) {
      return reply instanceof ProbeReply.Status && !isNoUrl(reply)
          ? withExpected(Expectation.ROUTE)
          : this;
    }

    /// Whether this reply, in place of a good one, shows that there is no URL to check.
    public boolean isNoUrl(ProbeReply reply) {
      return switch (reply) {
        case ProbeReply.Status status -> mayLackSite && status.code() == UNAVAILABLE;
        case ProbeReply.NoConnection _ -> !mustListen;
        case ProbeReply.Silent _ -> expected.compareTo(Expectation.STANDARD) < 0;
        case ProbeReply.Closed _, ProbeReply.NotHttp _, ProbeReply.NoSite _ ->
            expected != Expectation.ROUTE;
      };
    }
  }

  private record Published(Service service, PortConfig port) {}

  /// Whether one of the services has a route or a port that may be a URL.
  public static boolean hasUrl(ClusterState state, List<Service> services) {
    return services.stream().anyMatch(it -> hasRoute(state, it) || hasWebPort(it));
  }

  public static boolean hasRoute(ClusterState state, Service service) {
    return RouteLabels.areIn(service.labels())
        && RouteLabels.read(service.labels(), IngressRouter.sharedLabels(state)).routes().stream()
            .anyMatch(route -> route.targetPort() != 0);
  }

  /// Only the ports of `skep up`'s services are taken for URLs.
  public static boolean hasWebPort(Service service) {
    return service.rules().checksWebPorts()
        && service.spec().endpointSpec().ports().stream()
            .map(service::effective)
            .anyMatch(UrlTargets::mayBeUrl);
  }

  private static boolean mayBeUrl(PortConfig port) {
    return !port.isHostMode() && !port.isLoopback() && WebPorts.rank(port) > 0;
  }

  /// Leaves out routes in maintenance, and services that have no tasks or turn the check off.
  ///
  /// @param names of services
  public static List<UrlTarget> of(ClusterState state, Collection<String> names) {
    var services =
        names.stream()
            .flatMap(name -> Optional.ofNullable(state.serviceIds().get(name)).stream())
            .flatMap(id -> state.service(id).stream())
            .filter(service -> !ComposeLabels.isCreated(service.labels()))
            .filter(service -> RolloutLabels.checksUrl(service.labels()))
            .filter(it ->
                state.tasksOfService(it.id()).values().stream()
                    .anyMatch(task -> task.isLive() && !task.staysStopped()))
            .toList();
    var ids = services.stream().map(Service::id).toList();
    var routes =
        IngressRouter.httpRoutes(state).stream()
            .filter(route -> ids.contains(route.serviceId()) && route.spec().targetPort() != 0)
            .toList();
    if (routes.isEmpty()) {
      return bestPort(services).stream().map(best -> target(state, best, services)).toList();
    }
    return routes.stream()
        .filter(route -> route.maintenance().isEmpty() && route.spec().closed().isEmpty())
        .map(route -> target(state, route))
        .toList();
  }

  private static UrlTarget target(ClusterState state, HttpRoute route) {
    var spec = route.spec();
    var service = state.service(route.serviceId()).orElseThrow();
    var backends = IngressRouter.candidates(state, service, spec);
    return new UrlTarget(
        route.serviceName(),
        name(spec),
        Optional.of(spec.match()),
        spec.targetPort(),
        ProbeRequest.of(spec, service.labels()),
        Expectation.ROUTE,
        true,
        false,
        backends);
  }

  /// Says why visitors cannot reach the tasks, if the URL is a published port that another program
  /// has on the host of a project in place. The leader's requests do not pass that port.
  ///
  /// @param nodes by their ids
  public static Optional<String> takenPort(
      ClusterState state, String stack, UrlTarget target, Map<String, NodeFacts> nodes) {
    var site = state.object(StackOrigin.KIND, stack).flatMap(StackOrigin::inPlace);
    return site.map(it -> nodes.get(it.nodeId())).stream()
        .flatMap(node -> node.faults().stream())
        .filter(it -> it.kind().equals(PortFault.IN_USE) && it.port().protocol().equals("tcp"))
        .filter(it -> portName(it.port().port()).equals(target.name()))
        .map(it -> StatusTexts.withoutPort(target.service(), site.orElseThrow().node(), it.text()))
        .findFirst();
  }

  /// The [UrlTarget#name] of a route.
  public static String name(RouteSpec spec) {
    return (spec.wantsTls() ? "https://" : "http://") + spec.match();
  }

  /// The [UrlTarget#name] of a published port.
  public static String portName(int published) {
    return "port " + published;
  }

  /// Where the ports' numbers say nothing, a service that others depend on is not the application.
  private static Optional<Published> bestPort(List<Service> services) {
    var dependencies =
        services.stream()
            .flatMap(service -> ComposeOrder.of(service.spec()).dependencies().keySet().stream())
            .toList();
    return services.stream()
        .filter(UrlTargets::hasWebPort)
        .flatMap(service -> service.ports().stream().map(port -> new Published(service, port)))
        .filter(each -> mayBeUrl(each.port()) && each.port().publishedPort() != 0)
        .min(
            Comparator.comparingInt((Published each) -> -WebPorts.rank(each.port()))
                .thenComparing(each -> dependencies.contains(each.service().name()))
                .thenComparingInt(each -> each.port().publishedPort()));
  }

  private static UrlTarget target(ClusterState state, Published best, List<Service> services) {
    var service = best.service();
    var port = best.port();
    var backends = IngressRouter.candidates(state, service, port);
    // An application may accept only some host names, so the name must not follow the tasks.
    var address =
        state.nodes().values().stream()
            .filter(_ -> !service.rules().keepsContainer())
            .min(Comparator.comparing(Node::createdAt))
            .map(Node::address)
            .filter(it -> !it.isEmpty())
            .or(() -> backends.stream().findFirst().map(Backend::address))
            .orElse("localhost");
    var host = address.contains(":") ? "[" + address + "]" : address;
    var expected = WebPorts.expectation(port);
    boolean hasSites =
        DiscoveryRole.of(service.labels()).equals(Optional.of(DiscoveryRole.WATCHER))
            || services.stream()
                .flatMap(each -> each.spec().taskTemplate().containerSpec().env().stream())
                .anyMatch(variable -> variable.startsWith("VIRTUAL_HOST="));
    return new UrlTarget(
        service.name(),
        portName(port.publishedPort()),
        Optional.empty(),
        port.targetPort(),
        ProbeRequest.of(port, host + ":" + port.publishedPort(), service.labels()),
        expected,
        expected != Expectation.UNKNOWN
            && service.ports().stream().filter(each -> WebPorts.rank(each) > 0).count() == 1,
        hasSites,
        backends);
  }
}
