package skep.cluster.raft;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.core.dispatch.HostRule;
import skep.core.dispatch.HostRule.PeerHost;
import skep.core.dispatch.HostRule.Presence;
import skep.core.dispatch.HostRule.Verdict;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.Node;

/// Decides what the holder of a manager's certificate may do at the Raft port. This manager's state
/// may be old, and only that port can bring it up to date, so a peer is refused only for what the
/// state knows, never for what it lacks. Thread-safe.
public final class RaftAccess {
  /// Longer than an election takes. After this time without a leader, a node that looks demoted may
  /// be the only one that can end it.
  static final Duration LEADERLESS_LIMIT = Duration.ofSeconds(5);

  private final Supplier<ClusterState> state;
  private final Supplier<Optional<GroupView>> group;

  /// @param group empty until the group has started
  public RaftAccess(Supplier<ClusterState> state, Supplier<Optional<GroupView>> group) {
    this.state = state;
    this.group = group;
  }

  /// Whether `raftId` belongs to another node than `nodeId`. An id never changes its owner, so an
  /// old state cannot be wrong about this.
  boolean belongsToAnother(String raftId, String nodeId) {
    var now = state.get();
    // Asked for each message, so the usual case avoids a search of all nodes.
    if (now.node(nodeId).filter(node -> holds(node, raftId)).isPresent()) {
      return false;
    }
    return isHeld(now, raftId);
  }

  /// Whether the node is a worker that has left the group, and nothing suggests a promotion that
  /// this manager has missed. A promotion comes with a new certificate, but its time is from
  /// another leader's clock, so the group is consulted too.
  ///
  /// @param certifiedAt when the certificate that it presented was issued
  boolean isDemoted(String nodeId, Instant certifiedAt) {
    var now = state.get();
    boolean hasOldCertificate =
        now.node(nodeId)
            .filter(node -> !node.isManagerOrToBe() && !certifiedAt.isAfter(node.updatedAt()))
            .isPresent();
    return hasOldCertificate && group.get().filter(view -> mayBeBehind(now, view)).isEmpty();
  }

  /// Whether a new connection comes from the node's own host. Only a leader marks a node Down, so
  /// without one a silent manager counts as Down: it may have moved, and be needed for a majority.
  boolean isOwnHost(String nodeId, PeerHost peer) {
    return state
        .get()
        .node(nodeId)
        .map(node -> HostRule.verdict(node, presence(node), peer) == Verdict.ACCEPT)
        .orElse(true);
  }

  /// Whether the peer is known to be a copy of the node's host. That ends open connections too.
  boolean isCopy(String nodeId, PeerHost peer) {
    return state
        .get()
        .node(nodeId)
        .filter(node -> !node.status().copies().isEmpty()) // Asked for each message.
        .filter(node -> HostRule.verdict(node, Presence.SILENT, peer) == Verdict.COPY)
        .isPresent();
  }

  private Presence presence(Node node) {
    var view = group.get().orElse(null);
    if (view == null) {
      return Presence.SILENT;
    }
    // Of two managers, one whose NAT has changed learns its new address only while the other leads.
    // A copy cannot lose an entry here, because every majority includes this manager.
    boolean isOther = view.member(node).filter(it -> !it.id().equals(view.self())).isPresent();
    if (isOther && view.quorum().voters() == 2 && HostRule.isBehindNat(node)) {
      return Presence.DOWN;
    }
    if (view.member(node).filter(view::answers).isPresent()) {
      return Presence.CONNECTED;
    }
    return view.leaderless().compareTo(LEADERLESS_LIMIT) >= 0 ? Presence.DOWN : Presence.of(node);
  }

  /// The group knows its members from the end of the log, before the state has applied them.
  private static boolean mayBeBehind(ClusterState state, GroupView group) {
    return group.leaderless().compareTo(LEADERLESS_LIMIT) >= 0
        || Stream.concat(
                group.leader().stream(), group.members().stream().map(GroupView.Member::id))
            .anyMatch(raftId -> !isHeld(state, raftId));
  }

  private static boolean isHeld(ClusterState state, String raftId) {
    return state.nodes().values().stream().anyMatch(node -> holds(node, raftId));
  }

  /// A manager without a stored raft id uses its node id.
  private static boolean holds(Node node, String raftId) {
    return node.managerStatus()
        .map(status -> status.raftId().isEmpty() ? node.id() : status.raftId())
        .filter(raftId::equals)
        .isPresent();
  }
}
