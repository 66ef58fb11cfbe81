package skep.ingress;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.ingress.table.IngressTable.AuthService;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.RouteSpec;

/// HTTP routes for tests.
public final class SampleRoutes {
  private SampleRoutes() {}

  /// Without auth services, a hold time, a canary or maintenance, and with the built-in pages.
  public static HttpRoute of(
      RouteSpec spec, String serviceId, String serviceName, List<Backend> backends) {
    return of(spec, serviceId, serviceName, backends, List.of(), 0);
  }

  static HttpRoute of(
      RouteSpec spec,
      String serviceId,
      String serviceName,
      List<Backend> backends,
      List<AuthService> authServices,
      int holdMillis) {
    return new HttpRoute(
        spec,
        serviceId,
        serviceName,
        backends,
        authServices,
        holdMillis,
        Optional.empty(),
        Optional.empty(),
        new TreeMap<>(),
        Optional.empty(),
        List.of());
  }

  static HttpRoute withPages(
      HttpRoute route, Optional<MaintenanceSpec> maintenance, SortedMap<String, String> ids) {
    return new HttpRoute(
        route.spec(),
        route.serviceId(),
        route.serviceName(),
        route.backends(),
        route.authServices(),
        route.holdMillis(),
        route.canary(),
        maintenance,
        ids,
        route.compared(),
        route.versions());
  }
}
