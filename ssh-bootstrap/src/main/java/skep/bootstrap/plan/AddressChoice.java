package skep.bootstrap.plan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.inventory.Cidr;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;

/// Chooses between private and SSH addresses for the hosts whose address is not yet determined.
///
/// All new hosts take the same kind. In a mix, packets from a private to a public address would
/// pass the NAT and arrive from a source that is not a node's address.
public final class AddressChoice {
  /// An address under which a host may be reachable.
  public record Candidate(String host, String address) {}

  /// @param fallback the address to use if no private network is confirmed
  /// @param isListedInside whether the inventory lists the host by an address of its own in a
  ///   private network or a VPN
  private record NewHost(
      String name, List<String> privates, String fallback, boolean isListedInside) {}

  private final List<NewHost> hosts;

  /// The addresses of members, and those that the inventory sets.
  private final List<String> fixed;

  private final boolean isProbeNeeded;

  /// @param sshAddresses by host, the IP address that SSH connected to; absent if unknown
  public AddressChoice(
      Inventory.Network network, List<HostReport> reports, Map<String, String> sshAddresses) {
    hosts = new ArrayList<>();
    fixed = new ArrayList<>();
    boolean arePeersPrivate = true;
    var seen = reports.stream().filter(report -> report.facts().isPresent()).toList();
    for (var report : seen) {
      var facts = report.facts().orElseThrow();
      var address = Addressing.fixed(report.entry(), facts, network);
      if (address.isPresent()) {
        fixed.add(address.get());
        arePeersPrivate &= Addressing.privates(facts).contains(address.get());
      } else if (seen.size() == 1) {
        hosts.add(singleHost(report.entry(), facts, network));
      } else {
        hosts.add(
            host(report.entry(), facts, network, sshAddresses.getOrDefault(report.name(), "")));
      }
    }
    isProbeNeeded =
        arePeersPrivate
            && hosts.stream().noneMatch(host -> host.privates().isEmpty())
            && hosts.stream()
                .anyMatch(host ->
                    !host.isListedInside() && !host.privates().equals(List.of(host.fallback())));
  }

  /// A single host has no peer that could confirm an address. A private network beside its public
  /// one is taken on trust, so that later hosts can use it. Behind NAT every host has a private
  /// address, which therefore says nothing about later hosts.
  private static NewHost singleHost(HostEntry entry, HostFacts facts, Inventory.Network network) {
    var address = Addressing.of(entry, facts, network);
    if (Addressing.isPublic(address) && Addressing.own(facts).contains(address)) {
      address = Addressing.privates(facts).stream().findFirst().orElse(address);
    }
    return new NewHost(entry.name(), List.of(), address, false);
  }

  private static NewHost host(
      HostEntry entry, HostFacts facts, Inventory.Network network, String resolved) {
    var own = Addressing.own(facts);
    var ssh =
        Stream.concat(
                Stream.of(entry.address(), resolved),
                own.stream().filter(address -> !Addressing.isPrivate(address)))
            .filter(Addressing::isUsable)
            .findFirst()
            .orElse(Addressing.of(entry, facts, network));
    boolean isListedInside = own.contains(entry.address()) && !Addressing.isPublic(entry.address());
    return new NewHost(
        entry.name(),
        isListedInside && Addressing.isPrivate(ssh) ? List.of(ssh) : Addressing.privates(facts),
        ssh,
        isListedInside);
  }

  /// The addresses to probe; empty if there is nothing to decide.
  public List<Candidate> candidates() {
    if (!isProbeNeeded) {
      return List.of();
    }
    var fallbacks = hosts.stream().map(host -> new Candidate(host.name(), host.fallback()));
    return Stream.concat(privateCandidates().stream(), fallbacks).distinct().toList();
  }

  /// The candidates that can change the choice once no other one has been reached.
  public List<Candidate> privateCandidates() {
    return hosts.stream()
        .flatMap(
            host -> host.privates().stream().map(address -> new Candidate(host.name(), address)))
        .toList();
  }

  /// The private addresses if all hosts are reached by one, else the SSH addresses if all are
  /// reached by those.
  public Optional<SortedMap<String, String>> among(Set<Candidate> reached) {
    return among(reached, NewHost::privates)
        .or(() -> among(reached, host -> List.of(host.fallback())));
  }

  /// Of several addresses a host takes the one nearest to the first node's, which is in its
  /// network.
  private Optional<SortedMap<String, String>> among(
      Set<Candidate> reached, Function<NewHost, List<String>> kind) {
    var chosen = new TreeMap<String, String>();
    var taken = new ArrayList<>(fixed);
    for (var host : hosts) {
      var best =
          kind.apply(host).stream()
              .filter(address -> reached.contains(new Candidate(host.name(), address)))
              .max(
                  Comparator.comparingInt(address ->
                      taken.isEmpty() ? 0 : Cidr.commonPrefix(taken.getFirst(), address)));
      if (best.isEmpty()) {
        return Optional.empty();
      }
      chosen.put(host.name(), best.get());
      taken.add(best.get());
    }
    return Optional.of(chosen);
  }

  /// The choice without evidence, by host.
  public SortedMap<String, String> fallbacks() {
    var chosen = new TreeMap<String, String>();
    hosts.forEach(host -> chosen.put(host.name(), host.fallback()));
    return chosen;
  }
}
