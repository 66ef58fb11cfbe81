package skep.cluster.api.ingress;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.core.routing.MaintainedRoutes;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.Maintenance;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.protocol.MaintenanceInfo;
import skep.protocol.UnconfirmedNodes;

/// The projects and host names in maintenance.
public final class MaintenanceEndpoints {
  private static final String PATH = "/skep/maintenance";

  private MaintenanceEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read(PATH, (reads, _) -> list(reads.state())),
        Route.write("POST", PATH + "/{id}", MaintenanceEndpoints::start),
        Route.write("DELETE", PATH + "/{id}", MaintenanceEndpoints::end),
        Route.leader("/skep/routes/unconfirmed", (manager, _) -> unconfirmed(manager)));
  }

  private static ApiResponse list(ClusterState state) {
    var all = state.all(Maintenance.KIND).values();
    var routes = all.isEmpty() ? List.<HttpRoute>of() : IngressRouter.httpRoutes(state);
    return ApiResponse.json(200, all.stream().map(each -> info(state, routes, each)).toList());
  }

  private static MaintenanceInfo info(
      ClusterState state, List<HttpRoute> routes, Maintenance maintenance) {
    var covered = MaintainedRoutes.covered(state, routes, maintenance);
    return new MaintenanceInfo(
        maintenance.name(),
        maintenance.scope(),
        maintenance.createdAt(),
        maintenance.spec(),
        covered.stream().map(route -> route.match().toString()).toList(),
        covered.stream()
            .map(route -> MaintainedRoutes.stackOf(state, route))
            .filter(stack -> !stack.isEmpty())
            .distinct()
            .sorted()
            .toList());
  }

  private static CompletableFuture<ApiResponse> start(ClusterWrites writes, Call call) {
    var request =
        new ControlRequest.StartMaintenance(
            call.id(), call.flag("project"), call.body(MaintenanceSpec.class));
    return writes.submit(call, request, _ -> ApiResponse.empty(204));
  }

  private static CompletableFuture<ApiResponse> end(ClusterWrites writes, Call call) {
    return writes.submit(
        call, new ControlRequest.EndMaintenance(call.id()), _ -> ApiResponse.empty(204));
  }

  private static CompletableFuture<ApiResponse> unconfirmed(ManagerAccess manager) {
    return manager
        .ingress()
        .thenApply(facts -> ApiResponse.json(200, unconfirmed(manager.state(), facts)));
  }

  private static UnconfirmedNodes unconfirmed(ClusterState state, IngressFacts facts) {
    var behind = state.nodes().values().stream().filter(node -> !isCurrent(node, facts)).toList();
    return new UnconfirmedNodes(
        behind.stream().filter(node -> !isDown(node)).map(Node::name).toList(),
        behind.stream().filter(MaintenanceEndpoints::isDown).map(Node::name).toList());
  }

  private static boolean isCurrent(Node node, IngressFacts facts) {
    var reported = facts.nodes().get(node.id());
    return reported != null && reported.version() >= facts.version();
  }

  private static boolean isDown(Node node) {
    return node.status().state() == NodeState.DOWN;
  }
}
