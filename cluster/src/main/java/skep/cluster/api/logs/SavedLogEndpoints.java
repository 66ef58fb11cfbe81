package skep.cluster.api.logs;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.LogSelector;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.ControlException;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.protocol.SavedLogs;

/// `GET /skep/saved-logs?saved=` lists what the nodes have saved, and `DELETE` purges it.
public final class SavedLogEndpoints {
  /// The path of both requests to a node.
  public static final String NODE_PATH = "/local/saved-logs";

  private SavedLogEndpoints() {}

  static List<Route> routes() {
    return List.of(
        Route.leader(SavedLogs.PATH, SavedLogEndpoints::askAll),
        Route.of(
            "DELETE",
            SavedLogs.PATH,
            WorkerAccess.FULL,
            new Answerer.Leader(SavedLogEndpoints::askAll)));
  }

  /// Why a node cannot be asked for saved logs; empty if it can.
  static Optional<String> obstacle(Node node) {
    return node.status().state() == NodeState.DOWN
        ? Optional.of("the node is down")
        : Optional.empty();
  }

  private static CompletableFuture<ApiResponse> askAll(ManagerAccess manager, Call call) {
    var selector =
        LogSelector.of(call)
            .orElseThrow(() ->
                new ControlException(
                    ControlException.Kind.INVALID,
                    "the parameter `saved` must name services or stacks, or be *"));
    boolean purges = call.request().method().equals("DELETE") && !call.flag("dryRun");
    var all =
        manager.state().nodes().values().stream()
            .map(node -> ask(manager, node, selector, purges))
            .toList();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(_ ->
            ApiResponse.json(200, all.stream().flatMap(rows -> rows.join().stream()).toList()));
  }

  private static CompletableFuture<List<SavedLogs>> ask(
      ManagerAccess manager, Node node, LogSelector selector, boolean purges) {
    var obstacle = obstacle(node);
    if (obstacle.isPresent()) {
      return CompletableFuture.completedFuture(missing(node, obstacle.get()));
    }
    var request =
        purges
            ? NodeRequests.delete(NODE_PATH, selector.query())
            : NodeRequests.get(NODE_PATH, selector.query());
    return manager
        .nodeCalls()
        .call(node.id(), request, RequestLimits.ON_LEADER)
        .thenApply(response ->
            response.status() != 200
                ? missing(node, ErrorBody.parse(response.status(), response.text()).message())
                : ModelJson.readList(SavedLogs.class, response.text()).stream()
                    .map(row ->
                        new SavedLogs(node.name(), row.service(), row.logs(), row.bytes(), ""))
                    .toList())
        .exceptionally(failure -> missing(node, NodeRequests.reason(failure)));
  }

  private static List<SavedLogs> missing(Node node, String why) {
    return List.of(new SavedLogs(node.name(), "", 0, 0, why));
  }
}
