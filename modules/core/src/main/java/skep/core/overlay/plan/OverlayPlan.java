package skep.core.overlay.plan;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayNode;
import skep.model.IpRange;
import skep.spec.NetworkMtu;

/// Steps that bring a node's overlay networks in line with the table. There are none when
/// everything is right, so the plan is computed again whenever something may have changed.
///
/// A network is a bridge of the engine with two more ports: a VXLAN device, which leads to the
/// other nodes of the network, and an interface of the node's namespace `skep`, where names are
/// resolved and virtual addresses are balanced.
///
/// @param networks only those with something to do: first those to remove, whose names, subnets and
///   devices the others may need
/// @param rules the file for `nft`; empty when the right rules are loaded
public record OverlayPlan(List<NetworkSteps> networks, Optional<Rules> rules) {
  private static final Pattern LEARNED =
      Pattern.compile("(?m)^(?!00:00:00:00:00:00)\\S+ dev skx-\\d+ dst (\\S+)");

  public OverlayPlan {
    networks = List.copyOf(networks);
  }

  /// The steps for one network, in this order.
  ///
  /// @param problem why the network cannot be built; empty if it can
  /// @param remove the engine's network to remove; the other steps wait for that
  /// @param create the engine's network to create
  /// @param host lines for `ip -batch` on the host
  /// @param peers lines for `bridge -batch`
  /// @param inside lines for `ip -batch` in the namespace
  public record NetworkSteps(
      String networkId,
      String problem,
      Optional<BridgeNetwork> remove,
      Optional<BridgeNetwork> create,
      List<String> host,
      List<String> peers,
      List<String> inside) {

    public NetworkSteps {
      host = List.copyOf(host);
      peers = List.copyOf(peers);
      inside = List.copyOf(inside);
    }

    private boolean isEmpty() {
      return problem.isEmpty()
          && remove.isEmpty()
          && create.isEmpty()
          && host.isEmpty()
          && peers.isEmpty()
          && inside.isEmpty();
    }
  }

  /// @param version identifies the rules when they are loaded; empty: no rules are needed
  public record Rules(String version, String text) {
    private static final Pattern VERSION = Pattern.compile("chain (rules_[0-9a-f]{8}) ");

    /// The version that is loaded, from the listings of both tables. If one of them was deleted or
    /// flushed, it is a version that no plan has, so the rest is replaced or removed.
    public static String versionOf(String bridgeTable, String vxlanTable) {
      if (bridgeTable.isEmpty() && vxlanTable.isEmpty()) {
        return "";
      }
      var version = VERSION.matcher(bridgeTable);
      boolean hasRules = bridgeTable.contains("drop") && vxlanTable.contains("drop");
      return hasRules && version.find() ? version.group(1) : "incomplete";
    }
  }

  /// @param table of all nodes, or of this one only
  public static OverlayPlan of(
      OverlayTable table, String nodeId, NodeNetworks has, Underlay links) {
    var wanted = new TreeMap<String, OverlayNetwork>();
    for (var network : table.networks()) {
      network.member(nodeId).ifPresent(_ -> wanted.put(network.id(), network));
    }
    var steps = new ArrayList<NetworkSteps>();
    var left = has;
    for (var bridge : has.bridges().values()) {
      if (!wanted.containsKey(bridge.networkId())) {
        steps.add(remove(bridge, has));
        left = left.without(bridge);
      }
    }
    leftovers(left, wanted.values()).ifPresent(steps::add);
    for (var network : wanted.values()) {
      steps.add(build(table, network, network.member(nodeId).orElseThrow(), left, links));
    }
    var rules = OverlayRules.of(table.of(nodeId), nodeId, has, links);
    return new OverlayPlan(
        steps.stream().filter(each -> !each.isEmpty()).toList(),
        rules.version().equals(has.rules()) ? Optional.empty() : Optional.of(rules));
  }

  private static NetworkSteps build(
      OverlayTable table,
      OverlayNetwork network,
      OverlayMember self,
      NodeNetworks has,
      Underlay links) {
    var wanted = BridgeNetwork.of(network, self);
    var underlay = underlay(table, network, self.nodeId());
    boolean isEncrypted = network.settings().isEncrypted();
    var existing = Optional.ofNullable(has.bridges().get(network.id()));
    var problem = existing.isEmpty() ? overlap(wanted, has) : "";
    if (problem.isEmpty() && existing.isEmpty()) {
      problem = obstacle(network, links);
    }
    if (underlay.isEmpty()) {
      problem = "the address at which other nodes reach this one is not known";
    }
    // Alone in a network, a node needs no tunnel. Where all nodes need one, the leader reports the
    // lack.
    if (isEncrypted
        && network.members().size() > 1
        && table
            .node(self.nodeId())
            .filter(it -> Tunnel.canEncrypt(it) || it.hasPortTunnel())
            .isEmpty()) {
      problem = "this node cannot encrypt: it needs WireGuard and the package wireguard-tools";
    }
    if (!problem.isEmpty()) {
      return new NetworkSteps(
          network.id(),
          problem,
          Optional.empty(),
          Optional.empty(),
          List.of(),
          List.of(),
          List.of());
    }
    int id = network.settings().vxlanId();
    var host = new ArrayList<String>();
    var peers = new ArrayList<String>();
    var inside = new ArrayList<String>();
    var bridge = existing.orElse(wanted).bridge();
    int mtu = has.mtu(network);
    var port = new BridgePort(bridge, mtu, links.hasIpv6() && mtu >= NetworkMtu.IPV6_MIN);

    // Behind NAT the node's address is not on the host, and the kernel cannot send from it.
    // Otherwise it is set, or a host with several addresses may send from the wrong one.
    boolean isLocal = isEncrypted || has.owns(underlay);
    var vxlan =
        "type vxlan id %d dstport %d".formatted(id, network.settings().port())
            + (isLocal ? " local " + underlay : "");
    var family = !isLocal && underlay.contains(":") ? " local ::" : "";
    boolean isVxlanNew =
        // The packets of a device go through the namespace in which it was created.
        device(
                host,
                has,
                "skx-" + id,
                port,
                vxlan,
                isEncrypted ? "link-netns skep " + vxlan : vxlan + family)
            || existing.isEmpty();
    var known = isVxlanNew ? new TreeSet<String>() : has.peers().getOrDefault("skx-" + id, none());
    peers(peers, "skx-" + id, known, underlays(table, network, self, underlay));

    var veth = "type veth peer name n%d netns skep".formatted(id);
    boolean isLegNew = device(host, has, "skl-" + id, port, "", veth);
    legs(inside, network, self, mtu, isLegNew ? none() : has.legs().getOrDefault("n" + id, none()));
    return new NetworkSteps(
        network.id(),
        "",
        Optional.empty(),
        existing.isEmpty() ? Optional.of(wanted) : Optional.empty(),
        host,
        peers,
        inside);
  }

  /// @param hasIpv6 whether the device has IPv6 settings at all
  private record BridgePort(String bridge, int mtu, boolean hasIpv6) {}

  /// Makes a port of the bridge unless it is there as it should be.
  ///
  /// @param shown its kind as {@link NodeNetworks#devices} has it
  /// @return whether it is made
  private static boolean device(
      List<String> host,
      NodeNetworks has,
      String name,
      BridgePort port,
      String shown,
      String made) {
    var mtu = "mtu " + port.mtu();
    var right = (mtu + " " + shown).strip() + " master " + port.bridge() + " up";
    var now = has.devices().get(name);
    if (right.equals(now)) {
      return false;
    }
    if (now != null) {
      host.add("link del " + name);
    }
    host.add("link add %s %s %s".formatted(name, mtu, made));
    host.add(
        "link set %s master %s%s up"
            .formatted(name, port.bridge(), port.hasIpv6() ? " addrgenmode none" : ""));
    return true;
  }

  private static SortedSet<String> none() {
    return new TreeSet<>();
  }

  /// Where VXLAN packets for a node go; empty if there is no way.
  private static String underlay(OverlayTable table, OverlayNetwork network, String nodeId) {
    var node = table.node(nodeId);
    return network.settings().isEncrypted()
        ? node.map(Tunnel::ip).orElse("")
        : node.map(OverlayNode::address).orElse("");
  }

  private static SortedSet<String> underlays(
      OverlayTable table, OverlayNetwork network, OverlayMember self, String own) {
    var underlays = new TreeSet<String>();
    for (var member : network.members()) {
      var address = underlay(table, network, member.nodeId());
      // A VXLAN device speaks IPv4 or IPv6, never both.
      if (!member.nodeId().equals(self.nodeId())
          && !address.isEmpty()
          && address.contains(":") == own.contains(":")) {
        underlays.add(address);
      }
    }
    return underlays;
  }

  private static void peers(
      List<String> lines, String device, SortedSet<String> has, SortedSet<String> wanted) {
    for (var gone : has) {
      if (!wanted.contains(gone)) {
        lines.add("fdb del 00:00:00:00:00:00 dev %s dst %s".formatted(device, gone));
      }
    }
    for (var peer : wanted) {
      if (!has.contains(peer)) {
        lines.add("fdb append 00:00:00:00:00:00 dev %s dst %s".formatted(device, peer));
      }
    }
  }

  private static void legs(
      List<String> lines,
      OverlayNetwork network,
      OverlayMember self,
      int mtu,
      SortedSet<String> has) {
    var name = "n" + network.settings().vxlanId();
    var wanted = new TreeSet<String>();
    for (int i = 0; i < Math.min(self.legs().size(), network.settings().subnets().size()); i++) {
      var subnet = network.settings().subnets().get(i).subnet();
      wanted.add(self.legs().get(i) + subnet.substring(subnet.indexOf('/')));
    }
    if (has.isEmpty()) {
      lines.add("link set %s mtu %d up".formatted(name, mtu));
    }
    for (var gone : has) {
      if (!wanted.contains(gone)) {
        lines.add("addr del %s dev %s".formatted(gone, name));
      }
    }
    for (var leg : wanted) {
      if (!has.contains(leg)) {
        lines.add("addr add %s dev %s%s".formatted(leg, name, leg.contains(":") ? " nodad" : ""));
      }
    }
  }

  private static String overlap(BridgeNetwork network, NodeNetworks has) {
    for (var subnet : network.subnets()) {
      var own = IpRange.parse(subnet.subnet());
      for (var other : has.subnets()) {
        var range = IpRange.parse(other.substring(0, other.indexOf(' ')));
        if (own.isPresent() && range.isPresent() && own.get().overlaps(range.get())) {
          return "subnet %s of network %s overlaps this node's own %s"
              .formatted(subnet.subnet(), network.name(), other);
        }
      }
    }
    return "";
  }

  /// Why the host's own network rules out `network`; empty if it does not.
  private static String obstacle(OverlayNetwork network, Underlay links) {
    for (var subnet : network.settings().subnets()) {
      if (subnet.subnet().contains(":") && !links.hasIpv6()) {
        return "network %s needs IPv6, which is disabled in this node's kernel"
            .formatted(network.name());
      }
      for (var route : links.routes()) {
        if (network.settings().avoidsRoutes() && IpRange.overlap(subnet.subnet(), route)) {
          return "subnet %s of network %s would hide this node's route to %s; create the network again"
              .formatted(subnet.subnet(), network.name(), route);
        }
      }
    }
    return "";
  }

  /// Lines for `bridge -batch` that delete what VXLAN devices have learned of addresses that no
  /// node has any more. Frames for the containers of a node that moved would go there for minutes.
  ///
  /// @param fdb `bridge fdb show`
  public static List<String> staleEntries(OverlayTable table, String fdb) {
    var current = new TreeSet<String>();
    for (var node : table.nodes()) {
      current.add(node.address());
      current.addAll(node.sources());
      current.add(Tunnel.ip(node));
    }
    return LEARNED
        .matcher(fdb)
        .results()
        .filter(entry -> !current.contains(IpRange.canonical(entry.group(1))))
        .map(entry -> "fdb del " + entry.group())
        .toList();
  }

  private static NetworkSteps remove(BridgeNetwork bridge, NodeNetworks has) {
    return new NetworkSteps(
        bridge.networkId(),
        "",
        Optional.of(bridge),
        Optional.empty(),
        deletions(has, bridge.bridge().substring("sk-".length())),
        List.of(),
        List.of());
  }

  /// Docker leaves the ports of a bridge behind when somebody deletes its network.
  private static Optional<NetworkSteps> leftovers(
      NodeNetworks has, Collection<OverlayNetwork> wanted) {
    var ids = new TreeSet<String>();
    wanted.forEach(network -> ids.add(Integer.toString(network.settings().vxlanId())));
    var lines = new ArrayList<String>();
    has.devices().keySet().stream()
        .filter(name -> !ids.contains(name.substring("skx-".length())))
        .forEach(name -> lines.add("link del " + name));
    return lines.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new NetworkSteps(
                "", "", Optional.empty(), Optional.empty(), lines, List.of(), List.of()));
  }

  private static List<String> deletions(NodeNetworks has, String id) {
    return List.of("skl-" + id, "skx-" + id).stream()
        .filter(name -> has.devices().containsKey(name))
        .map(name -> "link del " + name)
        .toList();
  }

  /// One step a line, as tests and the log show it.
  @Override
  public String toString() {
    var text = new StringBuilder();
    for (var network : networks) {
      text.append(network.networkId()).append(":\n");
      if (!network.problem().isEmpty()) {
        text.append("  cannot: ").append(network.problem()).append('\n');
      }
      network.remove().ifPresent(it -> text.append("  engine: remove ").append(it.name() + "\n"));
      network.create().ifPresent(it -> text.append("  engine: create ").append(it.name() + "\n"));
      network.host().forEach(line -> text.append("  ip ").append(line).append('\n'));
      network.peers().forEach(line -> text.append("  bridge ").append(line).append('\n'));
      network.inside().forEach(line -> text.append("  skep: ip ").append(line).append('\n'));
    }
    rules.ifPresent(it -> text.append("nft: ").append(it.version()).append('\n'));
    return text.toString();
  }
}
