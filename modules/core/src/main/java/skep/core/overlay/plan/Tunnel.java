package skep.core.overlay.plan;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.model.Node;
import skep.spec.NetworkMtu;

/// A node's end of the WireGuard tunnel that carries the VXLAN packets of its encrypted networks,
/// and connections to the tasks of published ports and routes.
///
/// @param address of the node inside the tunnel, `198.18.0.1/16`
/// @param mtu of the device, which carries the largest packet of each network
/// @param port that VXLAN packets go to, inside the tunnel
/// @param peers the other nodes that it leads to
/// @param portsMtu of connections to published ports, which fits all nodes; 0: it carries none
public record Tunnel(String address, int mtu, int port, List<OverlayNode> peers, int portsMtu) {
  /// UDP port of WireGuard on every node.
  public static final int PORT = Node.TUNNEL_PORT;

  /// Addresses of all nodes in the tunnel.
  public static final String RANGE = "198.18.0.0/16";

  /// Both ends send within this time, so that NAT and stateful firewalls keep the path open.
  private static final int KEEP_ALIVE_SECONDS = 25;

  public Tunnel {
    peers = List.copyOf(peers);
  }

  /// Empty when the node has nothing to encrypt, has no peer, or cannot encrypt.
  public static Optional<Tunnel> of(OverlayTable table, String nodeId) {
    var self = table.node(nodeId).filter(Tunnel::canEncrypt);
    int portsMtu = self.map(OverlayNode::portTunnelMtu).orElse(0);
    var members = new TreeSet<String>();
    int mtu = portsMtu;
    for (var network : table.of(nodeId).networks()) {
      boolean isEncrypted = network.settings().isEncrypted();
      if (isEncrypted) {
        network.members().forEach(member -> members.add(member.nodeId()));
      }
      // A test of the tunnel covers the networks that will move into it.
      if (isEncrypted || self.filter(OverlayNode::testsTunnel).isPresent()) {
        mtu = Math.max(mtu, network.settings().mtu() + NetworkMtu.VXLAN_V4);
      }
    }
    var peers =
        table.nodes().stream()
            .filter(node -> members.contains(node.id()) || (portsMtu > 0 && node.hasPortTunnel()))
            .filter(node -> !node.id().equals(nodeId) && canEncrypt(node))
            .toList();
    return self.isEmpty() || peers.isEmpty()
        ? Optional.empty()
        : Optional.of(new Tunnel(ip(self.get()) + "/16", mtu, table.vxlanPort(), peers, portsMtu));
  }

  /// Whether it leads to this node's published ports too.
  public boolean hasPorts() {
    return portsMtu > 0;
  }

  static boolean canEncrypt(OverlayNode node) {
    return !node.tunnelKey().isEmpty() && node.number() != 0;
  }

  /// A node's address inside the tunnel; empty until the node has a number.
  public static String ip(OverlayNode node) {
    return node.number() == 0 ? "" : Node.tunnelAddress(node.number());
  }

  /// The peers in the format of `wg syncconf`.
  public String configuration() {
    var text = new StringBuilder();
    for (var peer : peers) {
      var host = peer.address().contains(":") ? "[" + peer.address() + "]" : peer.address();
      text.append(
          "[Peer]\nPublicKey = %s\nEndpoint = %s:%d\nAllowedIPs = %s/32\nPersistentKeepalive = %d\n"
              .formatted(peer.tunnelKey(), host, PORT, ip(peer), KEEP_ALIVE_SECONDS));
    }
    return text.toString();
  }
}
