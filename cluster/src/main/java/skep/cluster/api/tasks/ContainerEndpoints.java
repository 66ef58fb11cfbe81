package skep.cluster.api.tasks;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.client.ServiceCreated.ServiceUpdated;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.orchestrator.ContainerOrders;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeWarnings;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ContainerOrder.ContainerAction;

/// Stops, starts, signals and pauses the containers of tasks. Orders pass the log and the node's
/// agent; the other requests go straight to the node's engine.
public final class ContainerEndpoints {
  private ContainerEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.write("POST", "/skep/services/{id}/containers", ContainerEndpoints::order),
        onNode("kill"),
        onNode("pause"),
        onNode("unpause"),
        Route.leader("/skep/nodes/{id}/containers", ContainerEndpoints::running));
  }

  /// `POST /skep/services/{id}/containers?action=&stopTimeout=`
  private static CompletableFuture<ApiResponse> order(ClusterWrites writes, Call call) {
    var action =
        Stream.of(ContainerAction.values())
            .filter(each -> each.wire().equals(call.request().query("action").orElse("")))
            .findFirst()
            .orElseThrow(() ->
                new ControlException(Kind.INVALID, "invalid action: use stop, start or restart"));
    var request = new ControlRequest.OrderContainers(call.id(), action, call.stopTimeout());
    var state = writes.manager().state();
    List<String> warnings =
        action == ContainerAction.STOP
            ? List.of()
            : VolumeWarnings.of(new VolumeFacts(state), Lookup.service(state, call.id()).spec());
    return writes.submit(
        call,
        request,
        _ ->
            ApiResponse.json(
                200, new ServiceUpdated(warnings, Optional.empty(), Optional.empty())));
  }

  /// `POST /skep/tasks/{id}/kill?signal=`, `/pause` and `/unpause`
  private static Route onNode(String verb) {
    Route.ManagerHandler handler =
        (manager, call) -> {
          var task = ExecEndpoints.running(manager, call);
          var service = manager.state().service(task.serviceId());
          if (verb.equals("pause") && service.filter(ContainerOrders::appliesTo).isEmpty()) {
            throw new ControlException(
                Kind.PRECONDITION,
                "%s cannot be paused: it is a job, or does not run in place"
                    .formatted(task.name()));
          }
          return ExecEndpoints.ask(manager, call, "/local/" + verb, Map.of("task", task.id()));
        };
    return Route.of(
        "POST", "/skep/tasks/{id}/" + verb, WorkerAccess.FULL, new Answerer.Leader(handler));
  }

  /// `GET /skep/nodes/{id}/containers`: by task id, whether each running container is paused or not
  /// healthy.
  private static CompletableFuture<ApiResponse> running(ManagerAccess manager, Call call) {
    var node = Lookup.node(manager.state(), call.id());
    var request = NodeRequests.get("/local/containers", new TreeMap<>());
    return manager.nodeCalls().call(node.id(), request, RequestLimits.ON_LEADER);
  }
}
