package skep.cluster.api.swarm;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.WorkerRules;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.RootKey;
import skep.protocol.SwarmRequests.UnlockKeyBody;

/// Docker's `/swarm`: the swarm's settings and keys.
public final class SwarmEndpoints {

  private SwarmEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read("/swarm", SwarmEndpoints::swarm),
        Route.of(
            "GET",
            "/swarm/unlockkey",
            WorkerAccess.FULL,
            new Answerer.Read(SwarmEndpoints::unlockKey)),
        Route.write("POST", "/swarm/update", SwarmEndpoints::updateSwarm),
        Route.once(
            "POST",
            "/skep/transfer-leader",
            (writes, call) -> new LeaderTransfer(writes.manager()).transferLeader(call)));
  }

  /// Includes the join tokens, except for workers with read access and users below admin.
  private static ApiResponse swarm(ClusterReads reads, Call call) {
    var state = reads.state();
    boolean isOpen =
        WorkerRules.accessOf(call, state) == WorkerAccess.FULL && call.caller().isAdmin();
    return state
        .cluster()
        .map(cluster -> cluster.withSpec(cluster.spec().withDefaults()))
        .map(cluster -> call.answer(isOpen ? cluster : cluster.redacted()))
        .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, SwarmTexts.NOT_READY));
  }

  private static ApiResponse unlockKey(ClusterReads reads, Call call) {
    return ApiResponse.json(
        200, new UnlockKeyBody(reads.state().rootKey().map(RootKey::unlockKey).orElse("")));
  }

  private static CompletableFuture<ApiResponse> updateSwarm(ClusterWrites writes, Call call) {
    return writes.submit(
        call, new SwarmUpdate(writes.manager()).of(call), _ -> ApiResponse.empty(200));
  }
}
