package skep.cluster.api.volumes;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.store.StoreAction;
import skep.core.volumes.CopyFacts;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Limits;
import skep.model.RunState;
import skep.model.VolumeMove;
import skep.model.VolumeMove.MovePhase;
import skep.protocol.DryRun;
import skep.protocol.VolumeChanges.InstallOrder;
import skep.protocol.VolumeChanges.MoveOrder;

/// Moves, promotions and restores of volumes. A request that begins one responds with the
/// [VolumeMove], which the client may then follow.
public final class MoveEndpoints {
  private MoveEndpoints() {}

  public static List<Route> routes() {
    return List.of(
        Route.read("/skep/volume-moves", (reads, call) -> reads.list(VolumeMove.KIND, call)),
        Route.read("/skep/volume-moves/{id}", (reads, call) -> reads.one(VolumeMove.KIND, call)),
        Route.write("POST", "/skep/volume-moves/install", MoveEndpoints::install),
        order("/skep/volumes/{id}/move", MoveEndpoints::move),
        plan("/skep/volumes/{id}/move-plan", MoveEndpoints::move),
        order("/skep/volumes/{id}/promote", MoveEndpoints::promote),
        plan("/skep/volumes/{id}/promote-plan", MoveEndpoints::promote),
        Route.write(
            "POST",
            "/skep/volumes/{id}/cancel-move",
            (writes, call) -> submit(writes, call, new ControlRequest.CancelMove(call.id()))),
        Route.write(
            "DELETE",
            "/skep/replaced-data/{id}",
            (writes, call) ->
                writes.submit(
                    call,
                    new ControlRequest.PruneCopy(call.id(), call.flag("diverged")),
                    _ -> ApiResponse.empty(200))));
  }

  private static ControlRequest move(String name, MoveOrder order) {
    return new ControlRequest.MoveVolume(
        name, ifGiven(order.node()), ifGiven(order.from()), order.avoid());
  }

  private static ControlRequest promote(String name, MoveOrder order) {
    return new ControlRequest.PromoteVolume(name, ifGiven(order.from()));
  }

  private static Route order(String path, BiFunction<String, MoveOrder, ControlRequest> request) {
    return Route.write(
        "POST",
        path,
        (writes, call) ->
            submit(writes, call, request.apply(call.id(), call.body(MoveOrder.class))));
  }

  /// Responds with the move that the request would begin.
  private static Route plan(String path, BiFunction<String, MoveOrder, ControlRequest> request) {
    return Route.of(
        "GET",
        path,
        WorkerAccess.FULL,
        new Answerer.Leader((manager, call) -> {
          var order =
              new MoveOrder(
                  call.request().query("node").orElse(""),
                  call.request().query("from").orElse(""),
                  Stream.of(call.request().query("avoid").orElse("").split(",")).toList());
          return ClusterWrites.limited(manager.preview(call, request.apply(call.id(), order)))
              .thenApply(preview -> ApiResponse.json(200, planned(preview)));
        }));
  }

  private static CompletableFuture<ApiResponse> install(ClusterWrites writes, Call call) {
    var given = call.body(InstallOrder.class);
    return submit(
        writes,
        call,
        new ControlRequest.InstallVolumes(
            given.volumes(),
            given.node(),
            given.copyId(),
            call.request().query("takenAt").map(MoveEndpoints::takenAt)));
  }

  private static Instant takenAt(String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException _) {
      throw new ControlException(
          ControlException.Kind.INVALID,
          "invalid takenAt \"%s\": give a time such as 2026-01-31T14:30:00Z"
              .formatted(Limits.shortened(text)));
    }
  }

  private static CompletableFuture<ApiResponse> submit(
      ClusterWrites writes, Call call, ControlRequest request) {
    if (call.flag("dryRun")) {
      return ClusterWrites.limited(writes.manager().preview(call, request))
          .thenApply(preview -> ApiResponse.json(200, dryRun(preview)));
    }
    return writes.submit(
        call,
        request,
        id ->
            ApiResponse.json(
                200,
                writes
                    .manager()
                    .state()
                    .object(VolumeMove.KIND, id)
                    .orElseThrow(MoveEndpoints::idReused)));
  }

  /// A repeated request id gets the first result again, whatever that request was.
  private static ControlException idReused() {
    return new ControlException(
        ControlException.Kind.PRECONDITION,
        "this request id was used before, for another request or for a move that is no longer stored",
        "send a new id with each request");
  }

  private static VolumeMove planned(Preview preview) {
    for (var action : preview.batch().actions()) {
      if (action instanceof StoreAction.Put(VolumeMove move)
          && move.id().equals(preview.result())) {
        return move;
      }
    }
    return preview.before().object(VolumeMove.KIND, preview.result()).orElseThrow();
  }

  /// Describes the whole move, of which the previewed batch is only the first step.
  private static DryRun dryRun(Preview preview) {
    var move = planned(preview);
    var facts = new CopyFacts(preview.before());
    var homes = facts.homes(move.volumes());
    var target = move.target().nodeName();
    boolean isCancelled = move.phase() == MovePhase.FAILED;
    var verb =
        switch (move.cause()) {
          case MOVE -> "move";
          case PROMOTION -> "promote";
          case RESTORE -> "restore";
        };
    var changes = new ArrayList<DryRun.Change>();
    for (var name : move.volumes().keySet()) {
      var old = Optional.ofNullable(homes.get(name)).filter(_ -> !isCancelled);
      var detail =
          (isCancelled ? "the %s to %s".formatted(move.cause().wire(), target) : "to " + target)
              + old.map(home -> "; the data on %s is set aside".formatted(home.nodeName()))
                  .orElse("");
      changes.add(new DryRun.Change(isCancelled ? "cancel" : verb, "volume", name, name, detail));
    }
    facts.services(homes).stream()
        .filter(service ->
            !isCancelled && service.spec().mode().isReplicated() && !service.spec().mode().isJob())
        .filter(service -> !RunState.of(service).isScaledToZero())
        .forEach(service ->
            changes.add(
                new DryRun.Change(
                    "restart", "service", service.id(), service.name(), "on " + target)));
    return DryRun.of(changes);
  }

  static Optional<String> ifGiven(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }
}
