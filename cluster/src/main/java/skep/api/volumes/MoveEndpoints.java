package skep.api.volumes;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.api.ApiResponse;
import skep.api.Call;
import skep.api.ClusterWrites;
import skep.api.Route;
import skep.client.VolumeChanges.InstallOrder;
import skep.client.VolumeChanges.MoveOrder;
import skep.manager.ControlException;
import skep.manager.ControlRequest;
import skep.model.VolumeMove;
import skep.store.StoreAction;

/// Moves, promotions and restores of volumes. A request that begins one responds with the
/// [VolumeMove], which the client may then follow; a dry run with the one that it would begin.
public final class MoveEndpoints {
  private MoveEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read("/skep/volume-moves", (reads, call) -> reads.list(VolumeMove.KIND, call)),
        Route.read("/skep/volume-moves/{id}", (reads, call) -> reads.one(VolumeMove.KIND, call)),
        Route.write("POST", "/skep/volume-moves/install", MoveEndpoints::install),
        Route.write("POST", "/skep/volumes/{id}/move", MoveEndpoints::move),
        Route.write("POST", "/skep/volumes/{id}/promote", MoveEndpoints::promote),
        Route.write(
            "POST",
            "/skep/volumes/{id}/cancel-move",
            (writes, call) -> submit(writes, call, new ControlRequest.CancelMove(call.id()))),
        Route.write(
            "DELETE",
            "/skep/replaced-data/{id}",
            (writes, call) ->
                writes.submit(
                    call, new ControlRequest.PruneCopy(call.id()), _ -> ApiResponse.empty(200))));
  }

  private static CompletableFuture<ApiResponse> move(ClusterWrites writes, Call call) {
    var given = call.body(MoveOrder.class);
    return submit(
        writes,
        call,
        new ControlRequest.MoveVolume(call.id(), ifGiven(given.node()), ifGiven(given.from())));
  }

  private static CompletableFuture<ApiResponse> promote(ClusterWrites writes, Call call) {
    var given = call.body(MoveOrder.class);
    return submit(writes, call, new ControlRequest.PromoteVolume(call.id(), ifGiven(given.from())));
  }

  private static CompletableFuture<ApiResponse> install(ClusterWrites writes, Call call) {
    var given = call.body(InstallOrder.class);
    return submit(
        writes,
        call,
        new ControlRequest.InstallVolumes(given.volumes(), given.node(), given.copyId()));
  }

  private static CompletableFuture<ApiResponse> submit(
      ClusterWrites writes, Call call, ControlRequest request) {
    if (!call.flag("dryRun")) {
      return writes.submit(
          call, request, id -> respond(writes.manager().state().object(VolumeMove.KIND, id)));
    }
    return ClusterWrites.limited(writes.manager().preview(request))
        .thenApply(
            preview -> {
              for (var action : preview.batch().actions()) {
                if (action instanceof StoreAction.Put(VolumeMove move)
                    && move.id().equals(preview.result())) {
                  return ApiResponse.json(200, move);
                }
              }
              return respond(preview.before().object(VolumeMove.KIND, preview.result()));
            });
  }

  private static ApiResponse respond(Optional<VolumeMove> move) {
    return ApiResponse.json(200, move.orElseThrow(ControlException::noLeader));
  }

  private static Optional<String> ifGiven(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }
}
