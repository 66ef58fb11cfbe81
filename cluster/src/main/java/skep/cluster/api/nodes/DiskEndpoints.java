package skep.cluster.api.nodes;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.Lookup;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.protocol.NodeDisks;
import skep.text.JsonText;

/// The disks of the nodes. It needs full access, since it makes each Engine visit all its files.
public final class DiskEndpoints {
  private static final Duration TIMEOUT = RequestLimits.ON_LEADER;

  private DiskEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.of(
            "GET", NodeDisks.PATH, WorkerAccess.FULL, new Answerer.Leader(DiskEndpoints::list)));
  }

  private static CompletableFuture<ApiResponse> list(ManagerAccess manager, Call call) {
    var state = manager.state();
    var nodes =
        call.request()
            .query("node")
            .map(name -> List.of(Lookup.node(state, name)))
            .orElse(List.copyOf(state.nodes().values()));
    var all =
        nodes.stream()
            .map(node -> ask(manager, node).thenApply(disks -> disks.named(node.name())))
            .toList();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(_ -> ApiResponse.json(200, all.stream().map(CompletableFuture::join).toList()));
  }

  private static CompletableFuture<NodeDisks> ask(ManagerAccess manager, Node node) {
    if (node.status().state() == NodeState.DOWN) {
      return CompletableFuture.completedFuture(NodeDisks.missing("it is down"));
    }
    if (NodeAbility.of(node) == NodeAbility.ENGINE_SILENT) {
      return CompletableFuture.completedFuture(
          NodeDisks.missing(NodeAbility.ENGINE_SILENT.reason()));
    }
    return manager
        .nodeCalls()
        .call(node.id(), NodeRequests.get(NodeDisks.LOCAL_PATH, new TreeMap<>()), TIMEOUT)
        .thenApply(response ->
            response.status() == 200
                ? ModelJson.read(NodeDisks.class, response.text())
                : NodeDisks.missing(JsonText.read(response.text()).get("message").text()))
        .exceptionally(failure -> NodeDisks.missing(NodeRequests.reason(failure)));
  }
}
