package skep.bootstrap.plan;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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

  /// The range of carrier-grade NAT, which VPNs such as Tailscale use.
  private static final String SHARED = "100.64.0.0/10";

  /// Devices of container engines, hypervisors and skep itself.
  private static final Pattern HOST_LOCAL =
      Pattern.compile("(docker|br-|veth|virbr|lx[cd]br|incusbr|podman|cni|sk-|skep).*");

  private Addressing() {}

  /// The first of: the address that a member advertises, the address in the inventory, an address
  /// in the inventory's network, the address that ssh uses, a private address of the host. Empty if
  /// none exists.
  public static String of(HostEntry entry, HostFacts facts, Inventory.Network network) {
    var own = own(facts);
    return fixed(entry, facts, network)
        .or(() -> Optional.of(entry.address()).filter(Addressing::isUsable))
        .or(() -> privates(facts).stream().findFirst())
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

  /// IPv4 addresses of the interfaces that lead to other hosts, with anchor addresses last.
  static List<String> own(HostFacts facts) {
    return outward(facts)
        .sorted(Comparator.comparing(address -> isAnchor(facts, address)))
        .map(HostFacts.Address::address)
        .toList();
  }

  /// The host's addresses in private networks that other hosts may share.
  static List<String> privates(HostFacts facts) {
    return outward(facts)
        .filter(address -> isPrivate(address.address()) && !isAnchor(facts, address))
        .map(HostFacts.Address::address)
        .toList();
  }

  /// The addresses other than the advertised one at which a member may be reachable, best first.
  ///
  /// @param ssh the IP address that SSH connected to, if it is known
  public static List<String> alternatives(
      HostFacts facts, String advertised, Optional<String> ssh) {
    var others = own(facts).stream().filter(address -> !isPrivate(address));
    return Stream.concat(Stream.concat(privates(facts).stream(), others), ssh.stream())
        .filter(address -> isUsable(address) && !address.equals(advertised))
        .distinct()
        .toList();
  }

  private static Stream<HostFacts.Address> outward(HostFacts facts) {
    return facts.addresses().stream()
        .filter(address -> !HOST_LOCAL.matcher(address.networkInterface()).matches())
        .filter(address -> isUsable(address.address()));
  }

  /// A provider puts an anchor address on the public interface as the target of a floating IP. No
  /// other host can reach it.
  private static boolean isAnchor(HostFacts facts, HostFacts.Address address) {
    return isPrivate(address.address())
        && facts.addresses().stream()
            .filter(other -> other.networkInterface().equals(address.networkInterface()))
            .anyMatch(other -> isPublic(other.address()));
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

  static boolean isPublic(String address) {
    return isUsable(address) && !isPrivate(address) && !Cidr.contains(SHARED, address);
  }
}
