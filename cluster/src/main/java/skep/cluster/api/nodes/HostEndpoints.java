package skep.cluster.api.nodes;

import java.util.List;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.ControlRequest;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.HostList;

/// The list of how the hosts are reached. Only administrators read and write it.
public final class HostEndpoints {
  private HostEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.of(
            "GET",
            HostList.PATH,
            WorkerAccess.FULL,
            new Answerer.Read((reads, _) ->
                ApiResponse.json(
                    200, reads.state().object(HostList.KIND, HostList.ID).orElse(HostList.EMPTY)))),
        Route.write(
            "POST",
            HostList.PATH,
            (writes, call) ->
                writes.submit(
                    call,
                    new ControlRequest.PutHosts(call.body(HostList.class)),
                    _ -> ApiResponse.empty(204))));
  }
}
