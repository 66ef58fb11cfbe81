package skep.spec;

import java.util.Collection;
import java.util.Optional;
import skep.model.Network;
import skep.model.Node;
import skep.model.NodeDescription;

/// The MTU of overlay networks, from the MTU of the routes between nodes (the underlay).
public final class NetworkMtu {
  public static final int IPV4_MIN = 576;
  public static final int MAX = 65_535;

  /// Linux removes IPv6 from a device with a smaller MTU.
  public static final int IPV6_MIN = 1280;

  /// Bytes that WireGuard adds to a packet at most.
  public static final int WIREGUARD = 80;

  /// Bytes that VXLAN adds to a packet over IPv4.
  public static final int VXLAN_V4 = 50;

  private static final int VXLAN_V6 = 70;

  /// Jumbo frames are used only on request: they often end at the next router.
  private static final int ETHERNET = 1500;

  private NetworkMtu() {}

  /// Bytes that a network adds to each packet on its way to or from a node's `address`.
  public static int overhead(boolean isEncrypted, String address) {
    if (isEncrypted) {
      return WIREGUARD + VXLAN_V4;
    }
    return address.contains(":") ? VXLAN_V6 : VXLAN_V4;
  }

  /// The largest packet of a network that the node's routes carry; empty if they are unknown.
  public static Optional<Integer> fitting(Node node, boolean isEncrypted) {
    return reported(node).map(mtu -> mtu - overhead(isEncrypted, node.dataPathAddress()));
  }

  /// The largest packet that the routes of all nodes carry.
  public static int underlay(Collection<Node> nodes) {
    return nodes.stream().flatMap(node -> reported(node).stream()).reduce(ETHERNET, Math::min);
  }

  /// The network's stored MTU, or else the largest that fits all nodes.
  public static int of(Network network, boolean isEncrypted, Collection<Node> nodes) {
    return network
        .storedMtu()
        .or(network::mtu)
        .orElseGet(() -> largest(network, isEncrypted, nodes));
  }

  private static int largest(Network network, boolean isEncrypted, Collection<Node> nodes) {
    int overhead =
        nodes.stream()
            .mapToInt(node -> overhead(isEncrypted, node.dataPathAddress()))
            .reduce(VXLAN_V4, Math::max);
    return Math.max(underlay(nodes) - overhead, network.hasIpv6() ? IPV6_MIN : IPV4_MIN);
  }

  private static Optional<Integer> reported(Node node) {
    return node.description().dataPath().map(NodeDescription.DataPath::mtu).filter(mtu -> mtu > 0);
  }
}
