package skep.cluster.api.nodes;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ForwardLimit;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.protocol.OutgoingCheck;

/// `GET /skep/outgoing`: each manager tests its connections to the CA and the webhook, because any
/// of them may become the leader. With `local=1` only the manager that is asked does.
public record OutgoingEndpoint(PeerCalls peers, Executor executor) {
  private static final String PATH = "/skep/outgoing";

  /// Longer than a test, shorter than a client's timeout.
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(8);

  public Route route() {
    return Route.of("GET", PATH, WorkerAccess.READ, new Answerer.AnyManager(this::respond));
  }

  private CompletableFuture<ApiResponse> respond(ManagerAccess manager, Call call) {
    var state = manager.state();
    var targets = OutgoingTarget.of(state);
    var self = manager.group().self();
    var own = targets.stream().map(target -> test(Managers.nameOf(state, self), target));
    var others =
        state.nodes().values().stream()
            .filter(_ -> !targets.isEmpty() && !call.flag("local"))
            .filter(node -> node.managerStatus().filter(m -> !m.raftId().equals(self)).isPresent())
            .map(node -> ask(node, targets));
    var pending = Stream.concat(own, others).toList();
    return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> pending.stream().flatMap(checks -> checks.join().stream()))
        .thenApply(checks -> checks.sorted(Comparator.comparing(OutgoingCheck::node)).toList())
        .thenApply(checks -> ApiResponse.json(200, checks));
  }

  private CompletableFuture<List<OutgoingCheck>> test(String node, OutgoingTarget target) {
    return CompletableFuture.supplyAsync(target::test, executor)
        .thenApply(problem ->
            List.of(new OutgoingCheck(node, target.name(), target.url(), true, problem)));
  }

  private CompletableFuture<List<OutgoingCheck>> ask(Node node, List<OutgoingTarget> targets) {
    var query = new TreeMap<>(Map.of("local", "1"));
    var request = new ApiRequest("GET", PATH, query, new TreeMap<>(), "", new Origin.Local());
    return peers
        .call(node.managerStatus().orElseThrow().addr(), ForwardLimit.last(request), PEER_TIMEOUT)
        .thenApply(response ->
            response.status() == 200
                ? ModelJson.readList(OutgoingCheck.class, response.text())
                : untested(node, targets, "it responds with status " + response.status()))
        .exceptionally(_ -> untested(node, targets, "it does not respond"));
  }

  private static List<OutgoingCheck> untested(Node node, List<OutgoingTarget> targets, String why) {
    return targets.stream()
        .map(target -> new OutgoingCheck(node.name(), target.name(), target.url(), false, why))
        .toList();
  }
}
