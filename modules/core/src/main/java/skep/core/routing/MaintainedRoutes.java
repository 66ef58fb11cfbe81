package skep.core.routing;

import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.Maintenance;
import skep.model.Service;

/// Relates routes and maintenance.
public final class MaintainedRoutes {
  private MaintainedRoutes() {}

  /// The one that decides for a route of `service`: its host's comes before its project's.
  public static Optional<Maintenance> deciding(ClusterState state, Service service, String host) {
    return state
        .object(Maintenance.KIND, host)
        .filter(found -> found.covers(service.stack(), host))
        .or(() ->
            state
                .object(Maintenance.KIND, service.stack())
                .filter(found -> found.covers(service.stack(), host)));
  }

  /// Those of `routes` to which it applies.
  public static List<HttpRoute> covered(
      ClusterState state, List<HttpRoute> routes, Maintenance maintenance) {
    return routes.stream()
        .filter(route -> maintenance.covers(stackOf(state, route), route.match().host()))
        .toList();
  }

  /// Empty if its service is in none.
  public static String stackOf(ClusterState state, HttpRoute route) {
    return state.service(route.serviceId()).map(Service::stack).orElse("");
  }
}
