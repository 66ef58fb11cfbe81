package skep.cluster.api.ingress;

import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;

/// State of published ports and HTTP routes, from the reports of the nodes.
public record IngressEndpoints(InstantSource clock) {

  public List<Route> routes() {
    return List.of(
        Route.leader("/skep/ingress", (manager, _) -> ingress(manager)),
        Route.leader("/skep/routes", (manager, _) -> routes(manager)),
        Route.leader(
            "/skep/blocked-ports",
            (manager, call) -> BlockedPorts.get(manager, call.flag("inPlace"))));
  }

  private CompletableFuture<ApiResponse> ingress(ManagerAccess manager) {
    return manager
        .ingress()
        .thenApply(facts -> ApiResponse.json(200, new IngressView(manager.state(), facts).ports()));
  }

  private CompletableFuture<ApiResponse> routes(ManagerAccess manager) {
    return manager
        .ingress()
        .thenApply(facts ->
            ApiResponse.json(200, new RouteView(manager.state(), facts).routes(clock.instant())));
  }
}
