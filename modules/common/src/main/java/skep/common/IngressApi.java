package skep.common;

import java.util.List;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.model.Maintenance.MaintenanceSpec;
import skep.protocol.BlockedPort;
import skep.protocol.MaintenanceInfo;
import skep.protocol.MiddlewareInfo;
import skep.protocol.UnconfirmedNodes;

/// The routes about published ports, HTTP routes, middlewares and maintenance.
public final class IngressApi {
  private IngressApi() {}

  public static ApiRead<List<IngressPort>> ports() {
    return CallPath.of("skep", "ingress").list(IngressPort.class);
  }

  public static ApiRead<List<RouteInfo>> routes() {
    return CallPath.of("skep", "routes").list(RouteInfo.class);
  }

  /// Only a leader responds.
  public static ApiRead<UnconfirmedNodes> unconfirmedNodes() {
    return CallPath.of("skep", "routes", "unconfirmed").one(UnconfirmedNodes.class);
  }

  public static ApiRead<List<BlockedPort>> blockedPorts(boolean ofInPlace) {
    return CallPath.of("skep", "blocked-ports").flag("inPlace", ofInPlace).list(BlockedPort.class);
  }

  public static ApiRead<List<MiddlewareInfo>> middlewares() {
    return CallPath.of("skep", "middlewares").list(MiddlewareInfo.class);
  }

  public static ApiWrite<String> importMiddlewares(List<MiddlewareInfo> all) {
    return CallPath.of("skep", "middlewares").post(new MiddlewareInfo.Imported(all));
  }

  public static ApiWrite<String> removeMiddleware(String name) {
    return CallPath.of("skep", "middlewares", name).delete();
  }

  public static ApiRead<List<MaintenanceInfo>> maintenance() {
    return CallPath.of("skep", "maintenance").list(MaintenanceInfo.class);
  }

  public static ApiWrite<String> beginMaintenance(
      String name, boolean isProject, MaintenanceSpec spec) {
    return CallPath.of("skep", "maintenance", name).flag("project", isProject).post(spec);
  }

  public static ApiWrite<String> endMaintenance(String name) {
    return CallPath.of("skep", "maintenance", name).delete();
  }
}
