package skep.cluster.dispatcher;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.session.SessionLink;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Node.NodeState;

/// Publishes one table to the nodes: whole when a session begins, then its changes, while it tracks
/// the version that each node serves. A table is computed from the state and never stored. To add
/// one, extend this class and list it in {@link NodeTables}. Runs on the dispatcher's loop.
///
/// @param <N> what is known about one node in its current session
abstract class TablePublisher<N> {
  /// By node id, for nodes with a session.
  final SortedMap<String, N> nodes = new TreeMap<>();

  /// Starts over from `state`. Versions continue to rise.
  abstract void reset(ClusterState state);

  /// Sends the whole table.
  abstract N subscribe(SessionLink link, ClusterState state);

  /// Marks what `batch` may have changed.
  abstract void applied(ClusterState before, ClusterState after, Batch batch);

  /// Sends the changes since the last call.
  abstract void flush(ClusterState state);

  abstract long version(ClusterState state);

  abstract long served(N node);

  /// This manager has become the leader, or is no longer the leader.
  final void restart(ClusterState state) {
    nodes.clear();
    reset(state);
  }

  final void opened(SessionLink link, ClusterState state) {
    nodes.put(link.peerNodeId(), subscribe(link, state));
  }

  final Optional<N> node(String nodeId) {
    return Optional.ofNullable(nodes.get(nodeId));
  }

  /// The lowest version that a node serves. A node that is ready but has no session, as all have
  /// just after a change of leader, may serve anything.
  final long servedEverywhere(ClusterState state) {
    long least = version(state);
    for (var node : state.nodes().values()) {
      var known = nodes.get(node.id());
      if (known != null) {
        least = Math.min(least, served(known));
      } else if (node.status().state() == NodeState.READY) {
        return 0;
      }
    }
    return least;
  }
}
