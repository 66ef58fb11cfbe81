package skep.cluster.api.ingress;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterReads;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Middleware;
import skep.protocol.MiddlewareInfo;
import skep.protocol.MiddlewareInfo.Imported;

/// The middlewares that were imported from Traefik's files. Even reading them needs full access,
/// since they may hold password hashes and tokens.
public final class MiddlewareEndpoints {
  private static final String PATH = "/skep/middlewares";

  private MiddlewareEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.of("GET", PATH, WorkerAccess.FULL, new Answerer.Read((reads, _) -> list(reads))),
        Route.write("POST", PATH, MiddlewareEndpoints::put),
        Route.write("DELETE", PATH + "/{id}", MiddlewareEndpoints::remove));
  }

  private static ApiResponse list(ClusterReads reads) {
    var shared = IngressRouter.sharedLabels(reads.state());
    return ApiResponse.json(
        200,
        reads.state().all(Middleware.KIND).values().stream()
            .map(each -> info(each, each.effect(shared)))
            .toList());
  }

  private static MiddlewareInfo info(Middleware middleware, Middleware.Effect effect) {
    return new MiddlewareInfo(
        middleware.name(),
        String.join(",", middleware.types()),
        middleware.options(),
        effect.closed(),
        effect.notes());
  }

  private static CompletableFuture<ApiResponse> put(ClusterWrites writes, Call call) {
    var middlewares =
        call.body(Imported.class).middlewares().stream()
            .map(
                given -> new Middleware(given.name(), Version.NONE, Instant.EPOCH, given.options()))
            .toList();
    return writes.submit(
        call, new ControlRequest.PutMiddlewares(middlewares), _ -> ApiResponse.empty(204));
  }

  private static CompletableFuture<ApiResponse> remove(ClusterWrites writes, Call call) {
    return writes.submit(
        call, new ControlRequest.RemoveMiddleware(call.id()), _ -> ApiResponse.empty(204));
  }
}
