package skep.common;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.VolumeMove;
import skep.protocol.VolumeChanges.InstallOrder;
import skep.protocol.VolumeChanges.MoveOrder;

/// The routes that give a volume another home or other data.
public final class MovesApi {
  private MovesApi() {}

  public static ApiRead<List<VolumeMove>> list() {
    return CallPath.of("skep", "volume-moves").list(VolumeMove.class);
  }

  public static ApiRead<VolumeMove> get(String id) {
    return CallPath.of("skep", "volume-moves", id).one(VolumeMove.class);
  }

  public static ApiWrite<VolumeMove> move(String volume, MoveOrder order) {
    return CallPath.of("skep", "volumes", volume, "move").post(order, VolumeMove.class);
  }

  public static ApiWrite<VolumeMove> promote(String volume, MoveOrder order) {
    return CallPath.of("skep", "volumes", volume, "promote").post(order, VolumeMove.class);
  }

  public static ApiWrite<VolumeMove> cancel(String volume) {
    return CallPath.of("skep", "volumes", volume, "cancel-move")
        .post(new MoveOrder("", "", List.of()), VolumeMove.class);
  }

  /// @param takenAt the time of a backup, which the leader compares with the standby copies
  public static ApiWrite<VolumeMove> install(InstallOrder order, Optional<Instant> takenAt) {
    return CallPath.of("skep", "volume-moves", "install")
        .withIfPresent("takenAt", takenAt)
        .post(order, VolumeMove.class);
  }

  /// Requests the move that the order would start, without starting it. An order that the leader
  /// would refuse fails with the same error.
  public static ApiRead<VolumeMove> planMove(String volume, MoveOrder order) {
    return plan(volume, "move-plan", order);
  }

  public static ApiRead<VolumeMove> planPromotion(String volume, MoveOrder order) {
    return plan(volume, "promote-plan", order);
  }

  private static ApiRead<VolumeMove> plan(String volume, String route, MoveOrder order) {
    return CallPath.of("skep", "volumes", volume, route)
        .with("node", order.node())
        .with("from", order.from())
        .with("avoid", String.join(",", order.avoid()))
        .one(VolumeMove.class);
  }
}
