package skep.cluster.dispatcher;

import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.session.AgentMessage.OverlayNetworks;
import skep.cluster.session.AgentMessage.OverlayServed;
import skep.cluster.session.SessionLink;
import skep.core.overlay.table.OverlayChange;
import skep.core.overlay.table.OverlayTable;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Feature;

/// Publishes to each node the table of its overlay networks.
final class OverlayPublisher extends TablePublisher<OverlayPublisher.NodeOverlay> {
  private final OverlayFeed feed = new OverlayFeed();

  OverlayPublisher() {
    super(Feature.NETWORKS.level());
  }

  /// The table that was sent to a node, and the version that it serves.
  static final class NodeOverlay {
    private final SessionLink link;
    private OverlayTable sent = OverlayTable.EMPTY;
    private long served;
    private SortedMap<String, String> problems = new TreeMap<>();

    NodeOverlay(SessionLink link) {
      this.link = link;
    }

    void tell(OverlayTable own) {
      var change = OverlayChange.between(sent, own);
      // The first table is always sent, even if empty: the node may still have networks to remove.
      if (!change.isEmpty() || sent.version() == 0) {
        sent = own;
        link.send(new OverlayNetworks(change));
      }
    }

    boolean isCurrent() {
      return served >= sent.version();
    }
  }

  @Override
  void reset(ClusterState state) {
    feed.restart(state);
  }

  @Override
  NodeOverlay subscribe(SessionLink link, int level, ClusterState state) {
    var node = new NodeOverlay(link);
    node.tell(feed.table().of(link.peerNodeId()));
    return node;
  }

  @Override
  void applied(ClusterState before, ClusterState after, Batch batch) {
    feed.touch(before, after, batch);
  }

  @Override
  void flush(ClusterState state) {
    feed.update(state)
        .ifPresent(
            change -> {
              for (var id : change.nodes()) {
                var node = nodes.get(id);
                if (node != null) {
                  node.tell(change.table().of(id));
                }
              }
            });
  }

  void served(String nodeId, OverlayServed report) {
    var node = nodes.get(nodeId);
    if (node != null) {
      node.served = report.version();
      node.problems = report.problems();
    }
  }

  /// The nodes' last reports: reasons by node id and network id; see {@link OverlayServed}.
  SortedMap<String, SortedMap<String, String>> problems() {
    var problems = new TreeMap<String, SortedMap<String, String>>();
    nodes.forEach((id, node) -> problems.put(id, node.problems));
    return problems;
  }

  @Override
  long version(ClusterState state) {
    return feed.table().version();
  }

  /// A node that has everything about its own networks counts as up to date.
  @Override
  long served(NodeOverlay node) {
    return node.isCurrent() ? feed.table().version() : node.served;
  }
}
