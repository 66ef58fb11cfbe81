package skep.core.overlay.plan;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.model.Node;
import skep.spec.NetworkMtu;

/// A node's end of the WireGuard tunnel that carries the VXLAN packets of its encrypted networks,
/// and connections to published ports if the swarm encrypts them.
///
/// @param address of the node inside the tunnel, `198.18.0.1/16`
/// @param mtu of the device
/// @param port that VXLAN packets go to, inside the tunnel
/// @param peers the other nodes that it leads to
/// @param portsMtu of connections to published ports, which fits all nodes; 0: it carries none
public record Tunnel(String address, int mtu, int port, List<TunnelPeer> peers, int portsMtu) {
  /// UDP port of WireGuard on every node.
  public static final int PORT = 51_871;

  /// Addresses of all nodes in the tunnel.
  public static final String RANGE = "198.18.0.0/16";

  private static final int VXLAN_PORT = 4789;

  /// @param endpoint address of the node outside the tunnel
  /// @param ip its address inside
  public record TunnelPeer(String key, String endpoint, String ip) {}

  public Tunnel {
    peers = List.copyOf(peers);
  }

  /// Empty when the node has nothing to encrypt, or cannot.
  public static Optional<Tunnel> of(OverlayTable table, String nodeId) {
    var encrypted =
        table.networks().stream()
            .filter(network -> network.settings().isEncrypted())
            .filter(network -> network.member(nodeId).isPresent())
            .toList();
    var own = table.node(nodeId).flatMap(Tunnel::ip);
    int portsMtu = table.node(nodeId).map(OverlayNode::portTunnelMtu).orElse(0);
    if ((encrypted.isEmpty() && portsMtu == 0) || own.isEmpty()) {
      return Optional.empty();
    }
    var members = new TreeSet<String>();
    encrypted.stream()
        .map(OverlayNetwork::members)
        .flatMap(List::stream)
        .map(OverlayMember::nodeId)
        .forEach(members::add);
    if (portsMtu > 0) {
      table.nodes().stream()
          .filter(OverlayNode::hasPortTunnel)
          .map(OverlayNode::id)
          .forEach(members::add);
    }
    members.remove(nodeId);
    return Optional.of(
        new Tunnel(
            own.get() + "/16",
            encrypted.stream()
                .mapToInt(each -> each.settings().mtu() + NetworkMtu.VXLAN_V4)
                .reduce(portsMtu, Math::max),
            encrypted.stream().map(each -> each.settings().port()).findFirst().orElse(VXLAN_PORT),
            members.stream()
                .flatMap(id -> table.node(id).stream())
                .filter(node -> ip(node).isPresent())
                .map(node -> new TunnelPeer(node.tunnelKey(), node.address(), ip(node).get()))
                .toList(),
            portsMtu));
  }

  /// Whether it leads to this node's published ports too.
  public boolean hasPorts() {
    return portsMtu > 0;
  }

  /// A node's address inside the tunnel; empty if it cannot encrypt.
  static Optional<String> ip(OverlayNode node) {
    return node.tunnelKey().isEmpty() || node.number() == 0
        ? Optional.empty()
        : Optional.of(Node.tunnelAddress(node.number()));
  }

  /// The peers in the format of `wg syncconf`.
  public String configuration() {
    var text = new StringBuilder();
    for (var peer : peers) {
      var host = peer.endpoint().contains(":") ? "[" + peer.endpoint() + "]" : peer.endpoint();
      text.append("[Peer]\nPublicKey = %s\nEndpoint = %s:%d\n".formatted(peer.key(), host, PORT));
      text.append("AllowedIPs = %s/32\n".formatted(peer.ip()));
    }
    return text.toString();
  }
}
