package skep.api.services;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.api.ApiResponse;
import skep.api.Call;
import skep.api.ClusterWrites;
import skep.api.Route;
import skep.api.networks.NetworkEndpoints;
import skep.api.view.AffectedVolumes;
import skep.client.StackDocument;
import skep.manager.requests.ControlRequest;

/// `/skep/stacks`: deploys a whole stack in one change.
public final class StackEndpoints {
  /// Beginning of the paths that take whole stacks.
  public static final String PATH = "/skep/stacks/";

  private StackEndpoints() {}

  public static List<Route> routes() {
    return List.of(Route.write("POST", PATH + "{id}", StackEndpoints::deployStack));
  }

  /// Makes a stack have the objects of a document, and answers with the changes.
  private static CompletableFuture<ApiResponse> deployStack(ClusterWrites writes, Call call) {
    var given = call.body(StackDocument.class);
    var request =
        new ControlRequest.DeployStack(
            call.id(),
            given.networks().values().stream().map(NetworkEndpoints::spec).toList(),
            List.copyOf(given.secrets().values()),
            List.copyOf(given.configs().values()),
            List.copyOf(given.services().values()),
            call.flag("prune"),
            List.of(call.request().query().getOrDefault("spare", "").split(",", -1)));
    var before = writes.manager().state();
    var changes =
        call.flag("dryRun")
            ? writes.manager().preview(request).thenApply(AffectedVolumes::ofStack)
            : writes
                .manager()
                .submit(call, request)
                .thenApply(json -> AffectedVolumes.ofStack(json, before, writes.manager().state()));
    return ClusterWrites.limited(changes.thenApply(result -> ApiResponse.json(200, result)));
  }
}
