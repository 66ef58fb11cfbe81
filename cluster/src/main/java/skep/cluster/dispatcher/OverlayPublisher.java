package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.cluster.session.AgentMessage.OverlayNetworks;
import skep.cluster.session.AgentMessage.OverlayServed;
import skep.cluster.session.AgentMessage.PathsPinged;
import skep.cluster.session.SessionLink;
import skep.core.overlay.table.OverlayChange;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.PathPing;
import skep.core.overlay.table.TunnelSwitch;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Network;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.protocol.NetworkProblem;

/// Publishes to each node the table of its overlay networks, and keeps the problems and ping
/// results that the node reports.
final class OverlayPublisher extends TablePublisher<OverlayPublisher.NodeOverlay> {
  private final OverlayFeed feed = new OverlayFeed();

  /// The table that was sent to a node, and the version that it serves.
  static final class NodeOverlay {
    private final SessionLink link;
    private OverlayTable sent = OverlayTable.EMPTY;
    private long served;
    private SortedMap<String, String> problems = new TreeMap<>();

    /// The ping histories of the encrypted (true) and the unencrypted (false) networks.
    private final SortedMap<Boolean, PathHistory> paths = new TreeMap<>();

    private boolean isFlushed;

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

    PathHistory history(boolean isEncrypted) {
      return paths.getOrDefault(isEncrypted, PathHistory.NONE);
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
  NodeOverlay subscribe(SessionLink link, ClusterState state) {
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
        .ifPresent(change -> {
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

  void pinged(ClusterState state, String nodeId, PathsPinged round) {
    var node = nodes.get(nodeId);
    if (node == null) {
      return;
    }
    node.isFlushed = round.isFlushed();
    for (var isEncrypted : List.of(false, true)) {
      var pings =
          round.pings().stream()
              .filter(it -> it.isEncrypted() == isEncrypted)
              .filter(it -> hasNetwork(state, nodeId, it) && hasNetwork(state, it.peerId(), it))
              .toList();
      node.paths.put(isEncrypted, node.history(isEncrypted).after(pings));
    }
  }

  /// Whether a node is known to be up, and to have built the network of this ping.
  private boolean hasNetwork(ClusterState state, String nodeId, PathPing ping) {
    var node = nodes.get(nodeId);
    return node != null
        && node.served > 0
        && (ping.networkId().isEmpty() || !node.problems.containsKey(ping.networkId()))
        && state
            .node(nodeId)
            .filter(it -> NodeAbility.of(it).takesWork())
            .filter(it -> !ping.isEncrypted() || TunnelSwitch.lackOf(it).isEmpty())
            .isPresent();
  }

  /// Returns the problems that the nodes last reported for existing networks, followed by the
  /// blocked paths between nodes.
  List<NetworkProblem> problems(ClusterState state) {
    var problems = new ArrayList<NetworkProblem>();
    var flushed = new TreeSet<String>();
    nodes.forEach((nodeId, node) -> {
      var name = state.node(nodeId).map(Node::name).orElse(nodeId);
      node.problems.forEach((id, text) -> {
        var network = state.object(Network.KIND, id).map(Network::name).orElse("");
        if (id.isEmpty() || !network.isEmpty()) {
          problems.add(new NetworkProblem(nodeId, name, network, text, "", List.of()));
        }
      });
      if (node.isFlushed) {
        flushed.add(nodeId);
      }
    });
    for (var isEncrypted : List.of(false, true)) {
      var histories = new TreeMap<String, PathHistory>();
      nodes.forEach((id, node) -> histories.put(id, node.history(isEncrypted)));
      problems.addAll(new BlockedPaths(state, isEncrypted, histories, flushed).problems());
    }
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
