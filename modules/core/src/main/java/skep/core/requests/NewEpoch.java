package skep.core.requests;

import java.time.Instant;
import java.util.Optional;
import skep.core.history.QuorumHistory;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.VolumeReports;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.VolumeBackup;

/// Changes of the state at the start of a new epoch with one manager: the other managers become
/// workers and are marked as outdated, and the state of every node and its volumes is unknown.
/// Services, running tasks, tokens and keys stay unchanged.
public final class NewEpoch {

  /// Docker's text.
  static final String UNHEARD =
      "Node moved to \"unknown\" state due to leadership change in cluster";

  private static final String ELSEWHERE = "not seen since the swarm was restored from a backup";

  private NewEpoch() {}

  /// After the loss of a majority: nodes are where they were, but have not reported yet. A node
  /// that does not report in the usual time is marked Down; until then, its tasks stay.
  ///
  /// @param self node of the remaining manager, after the change
  /// @param asOf when `state` was last known to be up to date
  public static Batch afterLostQuorum(ClusterState state, Node self, Instant asOf, Instant now) {
    var draft = draft(state, self, new NodeStatus(NodeState.UNKNOWN, UNHEARD, ""), now);
    var others =
        state.nodes().values().stream()
            .filter(node -> node.managerStatus().isPresent() && !node.id().equals(self.id()));
    QuorumHistory.recovered(draft, self, others.map(Node::name).sorted().toList(), asOf, now);
    return draft.batch();
  }

  /// After a restore on a new host: all nodes are Down until they report, so their tasks move to
  /// other nodes.
  ///
  /// @param self node of the new manager
  /// @param asOf when `state` was last known to be up to date
  public static Batch fromBackup(ClusterState state, Node self, Instant asOf, Instant now) {
    var draft = draft(state, self, new NodeStatus(NodeState.DOWN, ELSEWHERE, ""), now);
    // A backup of the swarm contains its own run as unfinished. Drop that run, so that it is not
    // reported as failed.
    state
        .object(VolumeBackup.KIND, VolumeBackup.OF_SWARM)
        .filter(backup -> backup.run().isPresent())
        .ifPresent(backup -> draft.put(backup.withRun(Optional.empty())));
    QuorumHistory.restored(draft, asOf, now);
    return draft.batch();
  }

  private static Draft draft(ClusterState state, Node self, NodeStatus others, Instant now) {
    var draft = new Draft(state);
    for (var node : state.nodes().values()) {
      if (!node.id().equals(self.id())) {
        draft.put(other(node, others).withUpdatedAt(now));
      }
    }
    draft.put(self.withUpdatedAt(now));
    VolumeReports.distrust(draft, now);
    return draft;
  }

  private static Node other(Node node, NodeStatus unseen) {
    var spec = node.spec();
    var worker = spec.withRole(NodeRole.WORKER);
    var status =
        node.status().state() == NodeState.DOWN
            ? node.status()
            : unseen.withAddr(node.status().addr()).withCopies(node.status().copies());
    var description =
        node.managerStatus().isPresent()
            ? node.description().withOutdatedManager(Optional.of(true))
            : node.description();
    return node.withSpec(worker)
        .withDescription(description)
        .withStatus(status)
        .withManagerStatus(Optional.empty());
  }

  /// The node of the remaining manager.
  ///
  /// @throws ControlException when the state has no such node
  public static Node remaining(ClusterState state, String id) {
    Optional<Node> known = state.node(id);
    return known.orElseThrow(() ->
        new ControlException(
            ControlException.Kind.NOT_IN_SWARM,
            "this manager's log knows nothing of itself: it never caught up with the others"));
  }
}
