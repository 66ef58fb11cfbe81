package skep.health;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.model.HostRouting;
import skep.model.IpRange;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.TunnelUse;
import skep.spec.NetworkMtu;

/// Finds where the swarm's networks and addresses do not match the links of its hosts.
public final class NetworkWarnings {
  private NetworkWarnings() {}

  /// @param text names the node and the effect
  /// @param hint what to do about it
  public record NetworkWarning(String text, String hint) {}

  public static List<NetworkWarning> of(
      Collection<Node> nodes, Collection<Network> networks, TunnelUse tunnel) {
    var warnings = new ArrayList<NetworkWarning>();
    for (var node : nodes) {
      if (node.status().state() != NodeState.READY) {
        continue;
      }
      lostDataPath(node).or(() -> address(node)).ifPresent(warnings::add);
      for (var network : networks) {
        if (network.members().containsKey(node.id())) {
          mtu(node, network, tunnel == TunnelUse.ALL).ifPresent(warnings::add);
        }
        route(node, network).ifPresent(warnings::add);
      }
    }
    return warnings;
  }

  /// A network that has moved into the tunnel keeps its MTU, and WireGuard fragments its largest
  /// packets. The swarm has tested that before the switch, so it is no reason for a warning.
  private static Optional<NetworkWarning> mtu(
      Node node, Network network, boolean isSwarmEncrypted) {
    int mtu = network.storedMtu().or(network::mtu).orElse(0);
    int fitting = NetworkMtu.fitting(node, network.isEncrypted() || isSwarmEncrypted).orElse(mtu);
    if (NetworkMtu.fitting(node, network.isEncrypted()).orElse(mtu) >= mtu
        || network.members().size() < 2) {
      return Optional.empty();
    }

    return Optional.of(
        new NetworkWarning(
            "network %s has MTU %d, but the routes of %s carry only %d: TCP adapts, larger UDP packets may be lost"
                .formatted(network.name(), mtu, node.name(), fitting),
            "raise the MTU of that host's link, or create the network again "
                + (network.hasIpv6() && fitting < NetworkMtu.IPV6_MIN
                    ? "without IPv6"
                    : "with --opt %s=%d".formatted(Network.MTU, fitting))));
  }

  private static Optional<NetworkWarning> route(Node node, Network network) {
    if (network.spec().driver().options().containsKey(Network.ALLOW_ROUTE_OVERLAP)) {
      return Optional.empty();
    }
    // A node checks its routes only when it creates the network, and a member may already have
    // created it.
    boolean isMember = network.members().containsKey(node.id());
    var effect = "that host cannot reach both";
    if (network.avoidsRoutes()) {
      effect =
          isMember
              ? effect + ", and refuses the network whenever it has to create it"
              : "that node refuses the network, so tasks cannot start, move or fail over there";
    } else if (!isMember) {
      effect += " once it runs a task of the network";
    }
    for (var config : network.ipam().configs()) {
      for (var route : HostRouting.of(node).routes()) {
        if (IpRange.overlap(config.subnet(), route)) {
          return Optional.of(
              new NetworkWarning(
                  "network %s (%s) overlaps the route to %s of %s: %s"
                      .formatted(network.name(), config.subnet(), route, node.name(), effect),
                  "narrow or remove that route, or create the network again outside it: new networks"
                      + " avoid the hosts' routes if the address pool has room"));
        }
      }
    }
    return Optional.empty();
  }

  /// Present if the host no longer has the address to which other nodes send overlay packets.
  public static Optional<NetworkWarning> lostDataPath(Node node) {
    if (!node.description().addresses().isEmpty()
        && !node.dataPathAddress().equals(node.address())
        && !owns(node, node.dataPathAddress())) {
      return Optional.of(
          new NetworkWarning(
              "%s no longer has its data path address %s: its tasks are cut off from other nodes"
                  .formatted(node.name(), node.dataPathAddress()),
              "on %s: skep swarm readdress --data-path-addr ADDRESS".formatted(node.name())));
    }
    return Optional.empty();
  }

  private static Optional<NetworkWarning> address(Node node) {
    if (node.description().addresses().isEmpty()) {
      return Optional.empty();
    }
    var seen = node.status().addr();
    boolean isLeader = node.managerStatus().filter(Node.ManagerStatus::leader).isPresent();
    // The leader's own session does not pass through its NAT.
    if (isLeader
        || seen.equals(node.address())
        || owns(node, node.address())
        || node.labelledAddresses().contains(seen)) {
      return Optional.empty();
    }
    return Optional.of(
        new NetworkWarning(
            "manager %s advertises %s, which is not on its host, and connects from %s"
                .formatted(node.name(), node.address(), seen),
            ("if its address has changed, on %1$s: skep swarm readdress --advertise-addr %2$s;"
                    + " if both are right: skep node update --label-add %3$s=%2$s %1$s")
                .formatted(node.name(), seen, Node.ADDRESS_LABEL)));
  }

  private static boolean owns(Node node, String address) {
    return address.startsWith("127.")
        || node.description().addresses().stream()
            .anyMatch(own -> IpRange.overlap(IpRange.withoutLength(own), address));
  }
}
