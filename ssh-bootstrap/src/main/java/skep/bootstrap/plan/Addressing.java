package skep.bootstrap.plan;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.Cidr;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;

/// The address of a host for other nodes. Where there are several candidates, the result of {@link
/// AddressChoice} is put into the host's entry first.
public final class Addressing {
  private static final List<String> PRIVATE =
      List.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16");

  /// Devices of Docker, libvirt and skep itself.
  private static final Pattern HOST_LOCAL = Pattern.compile("(docker|br-|veth|virbr|sk-|skep).*");

  private Addressing() {}

  /// The first of: the address that a member advertises, the address in the inventory, an address
  /// in the inventory's network, the address that ssh uses, a private address of the host. Empty if
  /// none exists.
  public static String of(HostEntry entry, HostFacts facts, Inventory.Network network) {
    var own = own(facts);
    return fixed(entry, facts, network)
        .or(() -> Optional.of(entry.address()).filter(Addressing::isUsable))
        .or(() -> own.stream().filter(Addressing::isPrivate).findFirst())
        .orElse(own.isEmpty() ? "" : own.getFirst());
  }

  /// The listen address of the first manager. `swarm init` takes an advertised address that the
  /// host does not own for a typo, unless it is told the local address behind the NAT.
  static String listen(Inventory inventory, HostEntry entry, HostFacts facts) {
    var address = of(entry, facts, inventory.network());
    var listed = inventory.find(entry).orElse(entry);
    boolean isFromSsh = listed.advertise().isEmpty() || listed.address().equals(address);
    boolean isOwned = facts.addresses().stream().anyMatch(one -> one.address().equals(address));
    var own = own(facts);
    return isFromSsh && isUsable(address) && !isOwned && !own.isEmpty()
        ? own.getFirst()
        : "0.0.0.0";
  }

  /// The address, if the swarm or the inventory determines it.
  static Optional<String> fixed(HostEntry entry, HostFacts facts, Inventory.Network network) {
    var advertised = facts.skep().membership().map(SwarmMembership::address).orElse("");
    if (facts.isMember() && isUsable(advertised)) {
      return Optional.of(advertised);
    }
    if (!entry.advertise().isEmpty()) {
      return Optional.of(entry.advertise());
    }
    if (network.cidr().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        own(facts).stream()
            .filter(address -> Cidr.contains(network.cidr(), address))
            .findFirst()
            .orElse(""));
  }

  /// IPv4 addresses of the interfaces that lead to other hosts.
  static List<String> own(HostFacts facts) {
    return facts.addresses().stream()
        .filter(address -> !HOST_LOCAL.matcher(address.networkInterface()).matches())
        .map(HostFacts.Address::address)
        .filter(Addressing::isUsable)
        .toList();
  }

  static boolean isIpv6Only(HostFacts facts) {
    return facts.platform().hasIpv6() && own(facts).isEmpty();
  }

  /// Whether the text is an IPv4 address that another host could connect to.
  static boolean isUsable(String address) {
    return Cidr.contains("0.0.0.0/0", address)
        && !address.startsWith("127.")
        && !address.startsWith("169.254.");
  }

  static boolean isPrivate(String address) {
    return PRIVATE.stream().anyMatch(cidr -> Cidr.contains(cidr, address));
  }
}
