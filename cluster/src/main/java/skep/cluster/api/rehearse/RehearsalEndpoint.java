package skep.cluster.api.rehearse;

import java.time.Instant;
import java.time.InstantSource;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.JsonList;
import skep.cluster.api.Route;
import skep.core.rehearse.StateCopy;
import skep.core.rehearse.StateCopy.CopyHeader;
import skep.model.ClusterSpec.WorkerAccess;

/// `GET /skep/rehearsal-state`. A manager only streams its state; the client runs the passes.
public final class RehearsalEndpoint {
  private RehearsalEndpoint() {}

  public static Route route(InstantSource clock) {
    return Route.of(
        "GET",
        "/skep/rehearsal-state",
        WorkerAccess.FULL,
        new Route.Answerer.Read((reads, call) -> state(reads, call, clock.instant())));
  }

  /// Copies go on ageing while this manager has no leader, so the time is not that of the state.
  private static ApiResponse state(ClusterReads reads, Call call, Instant now) {
    var header = CopyHeader.of(reads.state(), reads.group(), now);
    return JsonList.of(call.request(), StateCopy.export(header, reads.state()).iterator());
  }
}
