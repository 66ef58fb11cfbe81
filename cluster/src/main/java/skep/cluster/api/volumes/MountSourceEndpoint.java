package skep.cluster.api.volumes;

import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.client.ApiClient;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.NodeRequests;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.ControlException;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.protocol.MountSources;
import skep.protocol.MountSources.NodeSources;
import skep.text.Hashes;

/// `POST /skep/mount-sources`. It reveals the hosts' files, so it needs full access.
final class MountSourceEndpoint {
  private static final String NODE_PATH = "/local/mount-sources";

  /// Parameter by which a node recognizes a repeated request, and continues its work on it.
  private static final String REQUEST = "request";

  private static final Duration TIMEOUT = RequestLimits.ON_LEADER;

  /// The question is one message in each session.
  private static final int CHARS_MAX = 16_000;

  private MountSourceEndpoint() {}

  static Route route() {
    return Route.of(
        "POST",
        "/skep/mount-sources",
        WorkerAccess.FULL,
        new Answerer.Leader(MountSourceEndpoint::ask));
  }

  private static CompletableFuture<ApiResponse> ask(ManagerAccess manager, Call call) {
    var asked = call.body(MountSources.class);
    var body = ModelJson.write(asked);
    if (body.length() > CHARS_MAX || !asked.paths().stream().allMatch(p -> p.startsWith("/"))) {
      throw new ControlException(
          ControlException.Kind.INVALID,
          "paths must be absolute, and the request at most %d characters".formatted(CHARS_MAX));
    }
    var query = new TreeMap<String, String>();
    call.request()
        .header(ApiClient.REQUEST_ID)
        .ifPresent(id -> query.put(REQUEST, Hashes.sha256Hex(id + body)));
    var request = NodeRequests.post(NODE_PATH, query, body);
    var calls =
        manager.state().nodes().values().stream().map(n -> ask(manager, n, request)).toList();
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(
            _ -> ApiResponse.json(200, calls.stream().map(CompletableFuture::join).toList()));
  }

  private static CompletableFuture<NodeSources> ask(
      ManagerAccess manager, Node node, ApiRequest request) {
    if (!NodeRequests.isWorthAsking(manager.state(), node)) {
      return CompletableFuture.completedFuture(failed(node, NodeSources.NOT_READY));
    }
    return manager
        .nodeCalls()
        .call(node.id(), request, TIMEOUT)
        .thenApply(response -> {
          if (response.status() != 200) {
            return failed(node, ErrorBody.parse(response.status(), response.text()).message());
          }
          var found = ModelJson.read(NodeSources.class, response.text());
          return new NodeSources(node.id(), "", found.paths(), found.images());
        })
        .exceptionally(failure -> failed(node, NodeRequests.reason(failure)));
  }

  private static NodeSources failed(Node node, String error) {
    return new NodeSources(node.id(), error, List.of(), List.of());
  }
}
