package skep.cluster.api.rehearse;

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

  public static Route route() {
    return Route.of(
        "GET",
        "/skep/rehearsal-state",
        WorkerAccess.FULL,
        new Route.Answerer.Read(RehearsalEndpoint::state));
  }

  private static ApiResponse state(ClusterReads reads, Call call) {
    var header = CopyHeader.of(reads.state(), reads.group(), reads.now());
    return JsonList.of(call.request(), StateCopy.export(header, reads.state()).iterator());
  }
}
