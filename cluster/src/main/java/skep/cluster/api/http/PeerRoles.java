package skep.cluster.api.http;

import java.util.Optional;
import java.util.function.Supplier;
import skep.cluster.ca.PeerIdentity;
import skep.core.store.ClusterState;
import skep.model.Node.NodeRole;

/// The nodes' present roles. A certificate outlives the role and the membership that it was issued
/// for, so it is compared with these for each request.
@FunctionalInterface
public interface PeerRoles {
  /// Empty if the node is not a member.
  Optional<NodeRole> of(String nodeId);

  static PeerRoles in(Supplier<ClusterState> state) {
    return id ->
        state
            .get()
            .node(id)
            .map(node -> node.isManagerOrToBe() ? NodeRole.MANAGER : NodeRole.WORKER);
  }

  default boolean isMember(PeerIdentity peer) {
    return of(peer.nodeId()).isPresent();
  }

  /// Whether it is a manager, and has a manager's certificate.
  default boolean isManager(PeerIdentity peer) {
    return peer.role() == NodeRole.MANAGER && isMember(peer) && !isOutdated(peer);
  }

  /// Whether it is a worker that has a manager's certificate.
  default boolean isDemoted(PeerIdentity peer) {
    return peer.role() == NodeRole.MANAGER && isOutdated(peer);
  }

  /// Whether it is a member whose certificate is for the other role.
  default boolean isOutdated(PeerIdentity peer) {
    return of(peer.nodeId()).filter(role -> role != peer.role()).isPresent();
  }
}
