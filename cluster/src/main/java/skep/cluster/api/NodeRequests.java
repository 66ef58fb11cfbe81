package skep.cluster.api;

import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiRequest.Origin;
import skep.core.store.ClusterState;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.text.Failures;

/// Requests from managers to nodes, and the texts of their failures.
public final class NodeRequests {
  private NodeRequests() {}

  public static ApiRequest get(String path, SortedMap<String, String> query) {
    return of("GET", path, query, "");
  }

  public static ApiRequest post(String path, SortedMap<String, String> query, String body) {
    return of("POST", path, query, body);
  }

  public static ApiRequest delete(String path, SortedMap<String, String> query) {
    return of("DELETE", path, query, "");
  }

  /// The list with which a node responds; empty if it fails or does not respond in time.
  public static <T> CompletableFuture<List<T>> list(
      ManagerAccess manager, String nodeId, ApiRequest request, Class<T> type, Duration timeout) {
    return manager
        .nodeCalls()
        .call(nodeId, request, timeout)
        .thenApply(response ->
            response.status() == 200 ? ModelJson.readList(type, response.text()) : List.<T>of())
        .exceptionally(_ -> List.of());
  }

  /// Whether a question about the Engines of all nodes goes to this one. A silent Engine may only
  /// be slow, so it is asked if no other node takes work.
  public static boolean isWorthAsking(ClusterState state, Node node) {
    var ability = NodeAbility.of(node);
    return ability.takesWork()
        || (ability == NodeAbility.ENGINE_SILENT
            && state.nodes().values().stream()
                .map(NodeAbility::of)
                .noneMatch(NodeAbility::takesWork));
  }

  private static ApiRequest of(
      String method, String path, SortedMap<String, String> query, String body) {
    return new ApiRequest(method, path, query, new TreeMap<>(), body, new Origin.Local());
  }

  public static String reason(Throwable failure) {
    return Failures.message(Failures.unwrap(failure));
  }
}
