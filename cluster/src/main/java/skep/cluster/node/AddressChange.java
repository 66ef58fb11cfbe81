package skep.cluster.node;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.state.SavedNode;

/// Decides whether an address of this node was replaced, as by DHCP or a renumbering. Pure.
///
/// An address has a successor when it is gone and its interface has exactly one new address of the
/// same family. One that was there before does not count: a floating address or a VPN may only be
/// late, and the node must not move to an address that other nodes cannot reach.
final class AddressChange {
  private AddressChange() {}

  /// The notes with the successor of each address that has one.
  ///
  /// @param now name of the interface by address
  static SavedNode followed(SavedNode saved, Map<String, String> now) {
    var listen = saved.listenAddress();
    var advertise = saved.advertiseAddress();
    var moved =
        saved
            .at(
                new HostPort(successor(listen.host(), saved, now), listen.port()),
                new HostPort(successor(advertise.host(), saved, now), advertise.port()))
            .withDataPath(successor(saved.dataPath(), saved, now));
    var lostOn = lost(moved, now).stream().map(address -> saved.interfaces().get(address)).toList();
    var usedOn = inUse(moved).filter(now::containsKey).map(now::get).toList();
    var seen = new TreeMap<>(now);
    seen.values().retainAll(usedOn);
    // An interface that lost an address keeps its last record until a successor appears.
    saved
        .interfaces()
        .forEach((address, name) -> {
          if (lostOn.contains(name)) {
            seen.put(address, name);
          }
        });
    return moved.withInterfaces(seen);
  }

  /// Addresses that the node uses and the host no longer has.
  static List<String> lost(SavedNode saved, Map<String, String> now) {
    return inUse(saved)
        .filter(address -> saved.interfaces().containsKey(address) && !now.containsKey(address))
        .distinct()
        .toList();
  }

  private static Stream<String> inUse(SavedNode saved) {
    return Stream.of(
        saved.advertiseAddress().host(), saved.listenAddress().host(), saved.dataPath());
  }

  private static String successor(String address, SavedNode saved, Map<String, String> now) {
    var candidates =
        now.entrySet().stream()
            .filter(each -> each.getValue().equals(saved.interfaces().get(address)))
            .map(Map.Entry::getKey)
            .filter(each -> each.contains(":") == address.contains(":"))
            .filter(each -> !saved.interfaces().containsKey(each))
            .toList();
    return now.containsKey(address) || candidates.size() != 1 ? address : candidates.getFirst();
  }
}
