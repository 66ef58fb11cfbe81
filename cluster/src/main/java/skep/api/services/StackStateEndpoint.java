package skep.api.services;

import skep.api.ApiResponse;
import skep.api.Route;
import skep.deployments.StackState;
import skep.model.ClusterSpec.WorkerAccess;
import skep.api.Route.Answerer;

/// `GET /skep/stacks/{name}`: what a deployment is planned on. A stack that does not exist has a
/// state too, so that two first deployments cannot both succeed.
public final class StackStateEndpoint {
  private StackStateEndpoint() {}

  public static Route route() {
    return Route.of(
        "GET",
        StackEndpoints.PATH + "{id}",
        WorkerAccess.FULL,
        new Answerer.Read(
            (reads, call) -> ApiResponse.json(200, StackState.of(reads.state(), call.id()))));
  }
}
