package skep.core.overlay.plan;

import static java.util.stream.Collectors.joining;

import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.model.IpRange;
import skep.spec.NetworkMtu;

/// The nftables rules of overlay networks in the host's namespace.
final class OverlayRules {
  /// Rules that keep ARP and neighbour discovery of the hosts out of the tunnel: gateways and
  /// virtual addresses exist on every node, so no node may answer for them on another. Requests do
  /// reach the balancer's namespace, because Engine 28 announces a container's new MAC address with
  /// one.
  private static final String APART =
      """
        chain to_host {
          type filter hook input priority 0; policy accept;
          iifname "skx-*" ether type arp drop
          iifname "skx-*" icmpv6 type { %1$s } drop
        }
        chain of_host {
          type filter hook output priority 0; policy accept;
          oifname "skx-*" ether type arp drop
          oifname "skx-*" icmpv6 type { %1$s } drop
        }
        chain across {
          type filter hook forward priority 0; policy accept;
          iifname "skl-*" oifname "skx-*" arp operation reply arp saddr ip != @legs drop
        }
      """
          .formatted(
              "nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert");

  /// Containers can send packets with any sender's address through these.
  private static final List<String> DOCKERS_BRIDGES = List.of("docker*", "br-*", "sk-*");

  private static final List<String> FAMILIES = List.of("ip", "ip6");

  /// IP and TCP headers, which a segment's size does not count.
  private static final int HEADERS_V4 = 40;

  private static final int HEADERS_V6 = 60;

  private OverlayRules() {}

  /// On the host: what is in the bridges, and who may send packets of VXLAN and of the tunnel.
  static OverlayPlan.Rules of(
      OverlayTable own, String nodeId, NodeNetworks has, Underlay underlay) {
    var begin =
        Stream.of("bridge skep", "inet skep_vxlan", "ip skep_ports")
            .map("add table %1$s\ndelete table %1$s\n"::formatted)
            .collect(joining());
    var tunnel = Tunnel.of(own, nodeId);
    if (own.networks().isEmpty() && tunnel.isEmpty()) {
      return new OverlayPlan.Rules("", begin);
    }
    var legs = new TreeSet<String>();
    for (var network : own.networks()) {
      network.member(nodeId).stream()
          .flatMap(self -> self.legs().stream())
          .filter(leg -> !leg.contains(":"))
          .forEach(legs::add);
    }
    var text =
        "table bridge skep {\n  set legs { type ipv4_addr; %s}\n"
                .formatted(legs.isEmpty() ? "" : "elements = { %s }; ".formatted(list(legs)))
            + APART
            + clamps(own, nodeId, has, underlay)
            + "}\ntable inet skep_vxlan {\n"
            + (own.networks().isEmpty() ? "" : vxlanGuard(own))
            + tunnel.map(OverlayRules::tunnelGuard).orElse("")
            + "}\n"
            + tunnel
                .filter(Tunnel::hasPorts)
                .map(it -> proxySources(it) + largeReplies(it))
                .orElse("");
    var version = "rules_%08x".formatted(text.hashCode());
    return new OverlayPlan.Rules(
        version, begin + text + "add chain bridge skep %s\n".formatted(version));
  }

  private static String vxlanGuard(OverlayTable own) {
    var ids = new TreeSet<Integer>();
    var encrypted = new TreeSet<Integer>();
    var memberIds = new TreeSet<String>();
    for (var network : own.networks()) {
      (network.settings().isEncrypted() ? encrypted : ids).add(network.settings().vxlanId());
      network.members().forEach(member -> memberIds.add(member.nodeId()));
    }
    var members = own.nodes().stream().filter(node -> memberIds.contains(node.id())).toList();
    var text =
        new StringBuilder("  chain guard {\n")
            .append("    type filter hook prerouting priority raw; policy accept;\n")
            .append("    meta l4proto != udp accept\n")
            .append("    udp dport != %d accept\n".formatted(own.vxlanPort()));
    // What containers send leaves with the address of this node, so it would get in elsewhere.
    for (var family : FAMILIES) {
      var known = addresses(members, family);
      text.append(
          known.isEmpty()
              ? "    meta nfproto %s fib daddr type != local accept\n"
                  .formatted(family.equals("ip") ? "ipv4" : "ipv6")
              : "    fib daddr type != local %s daddr != { %s } accept\n"
                  .formatted(family, list(known)));
    }
    for (var bridges : DOCKERS_BRIDGES) {
      text.append("    iifname \"%s\" fib saddr . iif oif missing drop\n".formatted(bridges));
    }
    if (!encrypted.isEmpty()) {
      text.append("    @th,96,24 { %s } drop\n".formatted(list(encrypted)));
    }
    // Other programs of the host may use the same port.
    text.append("    fib daddr type local ")
        .append(ids.isEmpty() ? "accept\n" : "@th,96,24 != { %s } accept\n".formatted(list(ids)));
    return text + onlyFrom(members);
  }

  /// WireGuard follows a key to any address. Without this rule, a copy of a node's disk would take
  /// over that node's traffic.
  private static String tunnelGuard(Tunnel tunnel) {
    return """
      chain tunnel {
        type filter hook input priority filter - 10; policy accept;
        meta l4proto != udp accept
        udp dport != %d accept
    """
            .formatted(Tunnel.PORT)
        + onlyFrom(tunnel.peers());
  }

  /// The end of a chain that drops what comes from other hosts than `nodes`.
  private static String onlyFrom(List<OverlayNode> nodes) {
    var text = new StringBuilder();
    for (var family : FAMILIES) {
      var known = addresses(nodes, family);
      if (!known.isEmpty()) {
        text.append("    %s saddr { %s } accept\n".formatted(family, list(known)));
      }
    }
    return text + "    drop\n  }\n";
  }

  /// A task sees the connections of another node's proxy come from that node's address in the
  /// swarm, as it does without the tunnel. Applications trust these addresses as their proxies.
  private static String proxySources(Tunnel tunnel) {
    var pairs =
        tunnel.peers().stream()
            .filter(peer -> IpRange.parse(peer.swarmAddress()).filter(IpRange::isV4).isPresent())
            .map(peer -> Tunnel.ip(peer) + " : " + peer.swarmAddress())
            .toList();
    return pairs.isEmpty()
        ? ""
        : """
        table ip skep_ports {
          chain sources {
            type nat hook postrouting priority srcnat - 5; policy accept;
            ip saddr %s snat to ip saddr map { %s }
          }
        }
        """
            .formatted(Tunnel.RANGE, list(pairs));
  }

  /// Lets the kernel fragment a task's UDP reply that is too large for the tunnel. Tasks send with
  /// "don't fragment", so they would lose a reply each time that they learn the path's MTU.
  private static String largeReplies(Tunnel tunnel) {
    return """
    table ip skep_ports {
      chain replies {
        type filter hook prerouting priority filter; policy accept;
        ip daddr %s ip protocol udp ip length > %d ip frag-off 0x4000 ip frag-off set 0
      }
    }
    """
        .formatted(Tunnel.RANGE, tunnel.portsMtu());
  }

  /// Lowers the MSS of TCP connections from and to this node in networks whose MTU its routes do
  /// not carry. The network's MTU cannot change while containers run, and other nodes need no
  /// change.
  private static String clamps(
      OverlayTable own, String nodeId, NodeNetworks has, Underlay underlay) {
    var address = own.node(nodeId).map(OverlayNode::address).orElse("");
    var rules = new StringBuilder();
    for (var network : own.networks()) {
      var settings = network.settings();
      int fitting = underlay.mtu() - NetworkMtu.overhead(settings.isEncrypted(), address);
      if (fitting <= HEADERS_V6 || fitting >= has.mtu(network)) {
        continue;
      }
      for (var direction : List.of("iifname", "oifname")) {
        rules.append(clamp(direction, settings.vxlanId(), "ip", fitting - HEADERS_V4));
        rules.append(clamp(direction, settings.vxlanId(), "ip6", fitting - HEADERS_V6));
      }
    }
    return rules.isEmpty()
        ? ""
        : "  chain clamp {\n    type filter hook forward priority 1; policy accept;\n"
            + rules
            + "  }\n";
  }

  private static String clamp(String direction, int vxlanId, String family, int mss) {
    return ("    %1$s \"skx-%2$d\" ether type %3$s tcp flags & syn == syn"
            + " tcp option maxseg size > %4$d tcp option maxseg size set %4$d\n")
        .formatted(direction, vxlanId, family, mss);
  }

  /// @param family `ip` or `ip6`
  private static SortedSet<String> addresses(List<OverlayNode> nodes, String family) {
    var addresses = new TreeSet<String>();
    nodes.stream()
        .flatMap(node -> Stream.concat(Stream.of(node.address()), node.sources().stream()))
        .filter(address -> !address.isEmpty() && address.contains(":") == family.equals("ip6"))
        .forEach(addresses::add);
    return addresses;
  }

  private static String list(Collection<?> elements) {
    return elements.stream().map(String::valueOf).collect(joining(", "));
  }
}
