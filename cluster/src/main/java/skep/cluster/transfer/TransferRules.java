package skep.cluster.transfer;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.core.images.ImageCopies;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyImages;
import skep.core.volumes.CopyJobs;
import skep.core.volumes.UsedTrees;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.PushedImage;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.tree.TreeExchange;

/// The leader's decisions about a transfer. Pure.
public final class TransferRules {
  /// The kind of transfer that copies volumes, and its parameters.
  public static final String VOLUME_COPY = "volume.receive";

  public static final String COPY_PARAM = "copy";
  public static final String VOLUMES_PARAM = "volumes";

  private TransferRules() {}

  /// Whether a worker may open this transfer without an operator's access, because its tasks need
  /// the data.
  public static boolean isOwnNeed(ClusterState state, String nodeId, TransferRequest request) {
    return switch (request.kind()) {
      case TreeExchange.GET ->
          UsedTrees.isNeededOn(state, nodeId, request.param(TreeExchange.TREE));
      case PushedImages.SEND ->
          PushedImage.idIn(request.param(PushedImages.IMAGE))
              .filter(id ->
                  ImageCopies.isNeededOn(state, nodeId, id)
                      || CopyImages.isNeededOn(state, nodeId, id))
              .isPresent();
      case VOLUME_COPY ->
          CopyJobs.of(state, nodeId).stream()
              .filter(job -> job.action().isRound() && job.copy().nodeId().equals(request.node()))
              .anyMatch(job ->
                  job.copy().id().equals(request.param(COPY_PARAM))
                      && String.join(",", job.volumes().keySet())
                          .equals(request.param(VOLUMES_PARAM)));
      default -> false;
    };
  }

  /// The node where both ends meet. Only managers listen, so two workers need one as a relay; the
  /// leader relays only if no other manager can.
  ///
  /// @param spread any number; spreads transfers over the relays
  /// @param isReachable whether the leader reaches a manager
  public static Node via(
      ClusterState state,
      Node source,
      Node target,
      Node leader,
      Predicate<Node> isReachable,
      int spread) {
    if (source.id().equals(target.id())) {
      return target;
    }
    Predicate<Node> listens = node -> node.isWantedManager() && isReachable.test(node);
    return Optional.of(target)
        .filter(listens)
        .or(() -> Optional.of(source).filter(listens))
        .orElseGet(() -> {
          List<Node> relays =
              state.nodes().values().stream()
                  .filter(listens)
                  .filter(node -> !node.id().equals(leader.id()))
                  .filter(node -> node.status().state() == NodeState.READY)
                  .toList();
          return relays.isEmpty() ? leader : relays.get(Math.floorMod(spread, relays.size()));
        });
  }
}
