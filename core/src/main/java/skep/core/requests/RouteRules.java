package skep.core.requests;

import static skep.core.requests.ControlException.invalid;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.model.Fields;
import skep.model.PortConfig;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.ServiceSpec;

/// Rules for the HTTP routes of services. What is wrong with labels of skep is refused before
/// anything is stored. Labels of Traefik are never refused, since Traefik may be there to read
/// them.
public final class RouteRules {
  private RouteRules() {}

  /// @param service as it would be stored
  /// @throws ControlException naming the label, route or port, and its owner
  static void check(ClusterState state, Service service) {
    boolean isAsking = RouteLabels.hasOwn(service.labels());
    var published = IngressRouter.httpPort(service.spec().endpointSpec().ports());
    if (isAsking) {
      var faults = RouteLabels.read(service.labels(), Fields.map(null)).faults();
      if (!faults.isEmpty()) {
        throw invalid(faults.getFirst());
      }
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
        .anyMatch(
            other ->
                !other.name().equals(spec.name()) && IngressRouter.httpPort(other).isPresent())) {
      return List.of();
    }
    var shared = IngressRouter.sharedLabelsWithout(state, spec.name());
    var read = RouteLabels.read(spec.labels(), shared);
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
