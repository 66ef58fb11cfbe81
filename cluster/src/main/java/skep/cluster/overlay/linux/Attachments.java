package skep.cluster.overlay.linux;

import skep.cluster.engine.Engine.Connection;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.overlay.Overlay;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.model.IpRange;

/// Checks requests to attach a plain container to a network of this node. The methods throw {@link
/// EngineException}.
record Attachments(OverlayTable table, String nodeId) {

  /// Returns the connection with its network reference resolved to the network's name.
  Connection named(Connection given) {
    return new Connection(network(given).name(), given.container(), given.aliases(), given.ips());
  }

  /// Like [#named], but fails unless the network is attachable and the requested addresses are in
  /// this node's ranges.
  Connection toConnect(Connection wanted) {
    var network = network(wanted);
    if (!network.settings().isAttachable()) {
      throw EngineException.refused(Overlay.notAttachable(network.name()));
    }
    var ranges =
        network.member(nodeId).stream()
            .flatMap(self -> self.ranges().stream())
            .filter(range -> !range.isEmpty())
            .toList();
    for (var ip : wanted.ips()) {
      boolean isOwn =
          ranges.stream()
              .flatMap(range -> IpRange.parse(range).stream())
              .anyMatch(range -> range.contains(ip));
      if (!isOwn) {
        throw EngineException.refused(
            "address %s is not of this node's part of network %s: %s"
                .formatted(ip, network.name(), String.join(", ", ranges)));
      }
    }
    return named(wanted);
  }

  private OverlayNetwork network(Connection connection) {
    return table
        .find(connection.network())
        .orElseThrow(
            () -> EngineException.notFound("network %s not found".formatted(connection.network())));
  }
}
