package skep.api.rehearse;

import skep.api.ApiResponse;
import skep.api.Call;
import skep.api.ClusterReads;
import skep.api.JsonList;
import skep.api.Route;
import skep.model.ClusterSpec.WorkerAccess;
import skep.rehearse.StateCopy;
import skep.rehearse.StateCopy.CopyHeader;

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
