package skep.core.overlay.plan;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.model.IpRange;

/// Existing overlay networks of a node, as reported by its engine and `ip`.
///
/// @param bridges the engine's networks by the swarm's id
/// @param devices skep's VXLAN and veth devices on the host by name, each with its settings in the
///   format of the plan
/// @param peers addresses to which a VXLAN device sends broadcast frames, by device
/// @param legs addresses of the interfaces in the namespace, by interface; `10.0.1.254/24`
/// @param subnets of the host's other interfaces: `192.0.2.7/24 on eth0`
/// @param rules version of the loaded rules; empty if there are none
public record NodeNetworks(
    SortedMap<String, BridgeNetwork> bridges,
    SortedMap<String, String> devices,
    SortedMap<String, SortedSet<String>> peers,
    SortedMap<String, SortedSet<String>> legs,
    List<String> subnets,
    String rules) {

  private static final Pattern DEVICE =
      Pattern.compile("^\\d+: (sk[xl]-\\d+)(?:@\\S+)?: <([^>]*)> mtu (\\d+)(?:.*? master (\\S+))?");
  private static final Pattern VXLAN =
      Pattern.compile(" vxlan id (\\d+) (?:.*?local (?!any |:: )(\\S+) )?.*?dstport (\\d+) ");
  private static final Pattern PEER =
      Pattern.compile("^00:00:00:00:00:00 dev (skx-\\d+) dst (\\S+) ");
  private static final Pattern ADDRESS = Pattern.compile("^\\d+: (\\S+) +inet6? (\\S+) ");

  public NodeNetworks {
    bridges = Collections.unmodifiableSortedMap(new TreeMap<>(bridges));
    devices = Collections.unmodifiableSortedMap(new TreeMap<>(devices));
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    legs = Collections.unmodifiableSortedMap(new TreeMap<>(legs));
    subnets = List.copyOf(subnets);
  }

  /// @param host `ip -o -d` with `link show` and `addr show`
  /// @param fdb `bridge fdb show`
  /// @param inside `ip -o addr show` in the namespace
  public static NodeNetworks parse(
      Collection<BridgeNetwork> engine, String host, String fdb, String inside, String rules) {
    var bridges = new TreeMap<String, BridgeNetwork>();
    engine.forEach(network -> bridges.put(network.networkId(), network));
    var legs = new TreeMap<String, SortedSet<String>>();
    var subnets = new ArrayList<String>();
    addresses(inside)
        .forEach(at -> legs.computeIfAbsent(at.device, _ -> new TreeSet<>()).add(at.address));
    for (var at : addresses(host)) {
      if (!at.device.startsWith("sk")) {
        subnets.add(at.address + " on " + at.device);
      }
    }
    return new NodeNetworks(bridges, devices(host), peers(fdb), legs, subnets, rules);
  }

  /// The MTU of the network's containers on this node. An existing bridge decides, because the
  /// engine cannot change it.
  public int mtu(OverlayNetwork network) {
    var bridge = bridges.get(network.id());
    return bridge != null && bridge.mtu() > 0 ? bridge.mtu() : network.settings().mtu();
  }

  /// Whether an interface of the host has this address.
  boolean owns(String address) {
    return subnets.stream().anyMatch(own -> IpRange.overlap(own.split("[/ ]", 2)[0], address));
  }

  /// The same once a network and its devices are removed.
  NodeNetworks without(BridgeNetwork network) {
    var id = network.bridge().substring("sk-".length());
    var bridges = new TreeMap<>(this.bridges);
    bridges.remove(network.networkId());
    var devices = new TreeMap<>(this.devices);
    devices.keySet().removeAll(List.of("skx-" + id, "skl-" + id));
    var legs = new TreeMap<>(this.legs);
    legs.remove("n" + id);
    return new NodeNetworks(bridges, devices, peers, legs, subnets, rules);
  }

  private static SortedMap<String, String> devices(String links) {
    var devices = new TreeMap<String, String>();
    for (var line : links.lines().toList()) {
      var device = DEVICE.matcher(line);
      if (!device.find()) {
        continue;
      }
      var vxlan = VXLAN.matcher(line);
      var isUp = List.of(device.group(2).split(",")).contains("UP");
      devices.put(
          device.group(1),
          "mtu %s%s%s%s"
              .formatted(
                  device.group(3),
                  vxlan.find()
                      ? " type vxlan id %s dstport %s%s"
                          .formatted(
                              vxlan.group(1),
                              vxlan.group(3),
                              vxlan.group(2) == null
                                  ? ""
                                  : " local " + IpRange.canonical(vxlan.group(2)))
                      : "",
                  device.group(4) == null ? "" : " master " + device.group(4),
                  isUp ? " up" : ""));
    }
    return devices;
  }

  private static SortedMap<String, SortedSet<String>> peers(String fdb) {
    var peers = new TreeMap<String, SortedSet<String>>();
    for (var line : fdb.lines().toList()) {
      var peer = PEER.matcher(line);
      if (peer.find()) {
        peers
            .computeIfAbsent(peer.group(1), _ -> new TreeSet<>())
            .add(IpRange.canonical(peer.group(2)));
      }
    }
    return peers;
  }

  private record Address(String device, String address) {}

  private static List<Address> addresses(String listed) {
    var found = new ArrayList<Address>();
    for (var line : listed.lines().toList()) {
      var address = ADDRESS.matcher(line);
      if (address.find() && !line.contains(" scope link ") && !line.contains(" scope host ")) {
        found.add(new Address(address.group(1), address.group(2)));
      }
    }
    return found;
  }
}
