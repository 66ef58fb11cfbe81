package skep.core.overlay.plan;

import static java.util.stream.Collectors.joining;

import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNode;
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

  /// IP and TCP headers, which a segment's size does not count.
  private static final int HEADERS_V4 = 40;

  private static final int HEADERS_V6 = 60;

  private OverlayRules() {}

  /// On the host: what is in the bridges, and who may send VXLAN packets.
  static OverlayPlan.Rules of(
      OverlayTable own, String nodeId, NodeNetworks has, Underlay underlay) {
    var drop = "delete table bridge skep\ndelete table inet skep_vxlan\n";
    var begin = "add table bridge skep\nadd table inet skep_vxlan\n" + drop;
    if (own.networks().isEmpty()) {
      return new OverlayPlan.Rules("", begin);
    }
    var legs = new TreeSet<String>();
    var ids = new TreeSet<Integer>();
    var encrypted = new TreeSet<Integer>();
    for (var network : own.networks()) {
      (network.settings().isEncrypted() ? encrypted : ids).add(network.settings().vxlanId());
      network.member(nodeId).stream()
          .flatMap(self -> self.legs().stream())
          .filter(leg -> !leg.contains(":"))
          .forEach(legs::add);
    }
    var text =
        new StringBuilder("table bridge skep {\n")
            .append("  set legs { type ipv4_addr; elements = { %s }; }\n".formatted(list(legs)))
            .append(APART)
            .append(clamps(own, nodeId, has, underlay))
            .append("}\ntable inet skep_vxlan {\n  chain guard {\n")
            .append("    type filter hook prerouting priority raw; policy accept;\n")
            .append("    meta l4proto != udp accept\n")
            .append(
                "    udp dport != %d accept\n"
                    .formatted(own.networks().getFirst().settings().port()));
    // What containers send leaves with the address of this node, so it would get in elsewhere.
    for (var family : List.of("ip", "ip6")) {
      var known = addresses(own, family);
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
    for (var family : List.of("ip", "ip6")) {
      var known = addresses(own, family);
      if (!known.isEmpty()) {
        text.append("    %s saddr { %s } accept\n".formatted(family, list(known)));
      }
    }
    text.append("    drop\n  }\n}\n");
    var version = "rules_%08x".formatted(text.toString().hashCode());
    return new OverlayPlan.Rules(
        version, begin + text + "add chain bridge skep %s\n".formatted(version));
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

  /// Those of members; the tunnel for published ports leads to other nodes too.
  ///
  /// @param family `ip` or `ip6`
  private static SortedSet<String> addresses(OverlayTable table, String family) {
    var members = new TreeSet<String>();
    table.networks().forEach(each -> each.members().forEach(it -> members.add(it.nodeId())));
    var addresses = new TreeSet<String>();
    for (var node : table.nodes()) {
      if (members.contains(node.id())) {
        Stream.concat(Stream.of(node.address()), node.sources().stream())
            .filter(address -> !address.isEmpty() && address.contains(":") == family.equals("ip6"))
            .forEach(addresses::add);
      }
    }
    return addresses;
  }

  private static String list(Collection<?> elements) {
    return elements.stream().map(String::valueOf).collect(joining(", "));
  }
}
