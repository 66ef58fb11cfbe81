package skep.core.requests;

import static skep.core.requests.ControlException.invalid;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.core.upgrade.OpenedPorts;
import skep.ingress.http.BadMessage;
import skep.ingress.http.RouteTable;
import skep.model.Fields;
import skep.model.PortConfig;
import skep.model.RouteLabels;
import skep.model.RouteSpec;
import skep.model.Service;
import skep.model.ServiceSpec;

/// Rules for the HTTP routes of services. What is wrong with labels of skep is refused before
/// anything is stored. Labels of Traefik are never refused, since Traefik may be there to read
/// them.
public final class RouteRules {
  /// Browsers give up after this many redirects.
  private static final int REDIRECTS_MAX = 20;

  private RouteRules() {}

  /// @param service as it would be stored
  /// @throws ControlException naming the label, route or port, and its owner
  static void check(ClusterState state, Service service) {
    boolean isAsking = RouteLabels.hasOwn(service.labels());
    var published = IngressRouter.httpPort(service.spec().endpointSpec().ports());
    if (isAsking) {
      checkLabels(state, service);
      published.ifPresent(port -> refusePort(service, service, port));
    }
    if (!isAsking && published.isEmpty()) {
      return;
    }
    for (var other : state.services().values()) {
      if (!other.id().equals(service.id())) {
        if (isAsking) {
          IngressRouter.httpPort(other).ifPresent(port -> refusePort(service, other, port));
          refuseRouteOf(other, service);
        }
        if (published.isPresent() && RouteLabels.hasOwn(other.labels())) {
          refusePort(other, service, published.get());
        }
      }
    }
  }

  /// A fault that is already stored does not block other changes of the service.
  private static void checkLabels(ClusterState state, Service service) {
    var read = RouteLabels.read(service.labels(), Fields.map(null));
    var stored =
        RouteLabels.read(
            state.service(service.id()).map(Service::labels).orElse(Fields.map(null)),
            Fields.map(null));
    for (var fault : read.faults()) {
      if (!stored.faults().contains(fault)) {
        throw invalid(fault);
      }
    }
    var redirects =
        read.routes().stream()
            .filter(it ->
                !it.redirect().isEmpty() && it.priority() == 0 && !stored.routes().contains(it))
            .toList();
    if (redirects.isEmpty()) {
      return;
    }
    var others =
        state.services().values().stream()
            .filter(it -> !it.id().equals(service.id()))
            .flatMap(it -> RouteLabels.read(it.labels(), Fields.map(null)).routes().stream());
    // A name that only a wildcard has may belong to a server outside the swarm.
    var named =
        Stream.concat(read.routes().stream(), others)
            .filter(it -> !it.match().host().startsWith("*"));
    var table = new RouteTable<>(named.toList(), it -> it);
    redirects.forEach(it -> follow(it, table));
  }

  private static void follow(RouteSpec first, RouteTable<RouteSpec> table) {
    var route = first;
    var path = first.match().pathPrefix();
    for (int i = 0; i < REDIRECTS_MAX; i++) {
      path = route.redirected(path);
      try {
        route = table.find(route.redirect(), path, route.wantsTls()).orElse(null);
      } catch (BadMessage e) {
        throw invalid(
            "the redirect of %s leads to %s; write it without //, . and .."
                .formatted(first.match(), e.getMessage()));
      }
      if (route == null || route.redirect().isEmpty()) {
        return;
      }
    }
    throw invalid(
        "the redirect of %s never ends, because %s is redirected again; first give that a route to a task"
            .formatted(
                first.match(), first.redirect() + first.redirected(first.match().pathPrefix())));
  }

  /// What the nodes do not do as Traefik's labels ask for it. Empty while a service publishes port
  /// 80 or 443, because that service reads the labels.
  ///
  /// @param spec of a new service, or in place of the one with its name
  public static List<String> warnings(ClusterState state, ServiceSpec spec) {
    var ofContainers = spec.taskTemplate().containerSpec().labels();
    if ((!RouteLabels.areIn(spec.labels()) && !RouteLabels.areIn(ofContainers))
        || IngressRouter.httpPort(spec.endpointSpec().ports()).isPresent()) {
      return List.of();
    }
    if (state.services().values().stream()
        .anyMatch(other ->
            !other.name().equals(spec.name()) && IngressRouter.httpPort(other).isPresent())) {
      return List.of();
    }
    var shared = IngressRouter.sharedLabelsWithout(state, spec.name());
    var read =
        RouteLabels.read(
            OpenedPorts.planned(state, spec).withHold(Optional.empty()).routeLabels(), shared);
    var notes = new ArrayList<>(read.notes());
    if (read.routes().isEmpty() && !RouteLabels.read(ofContainers, shared).routes().isEmpty()) {
      notes.add("labels of containers make no routes: move them to deploy.labels, or use --label");
    }
    var closed =
        read.routes().stream()
            .filter(route -> !route.closed().isEmpty())
            .map(route -> "route %s is closed: clients get 503".formatted(route.match()));
    return Stream.concat(notes.stream(), closed)
        .map(text -> "service %s: %s".formatted(spec.name(), text))
        .toList();
  }

  private static void refuseRouteOf(Service owner, Service service) {
    if (!RouteLabels.hasOwn(owner.labels())) {
      return;
    }
    var taken = RouteLabels.read(owner.labels(), Fields.map(null)).routes();
    for (var route : RouteLabels.read(service.labels(), Fields.map(null)).routes()) {
      if (taken.stream().anyMatch(other -> other.match().equals(route.match()))) {
        throw invalid(
            "%s is already a route of service '%s'".formatted(route.match(), owner.name()));
      }
    }
  }

  private static void refusePort(Service routed, Service publishing, PortConfig port) {
    throw invalid(
        "port %d answers the HTTP routes of service '%s', so service '%s' cannot publish it"
            .formatted(port.publishedPort(), routed.name(), publishing.name()));
  }
}
