package skep.bootstrap.plan;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;

/// Chooses between private and SSH addresses for hosts behind 1:1 NAT and hosts given by name.
///
/// All new hosts take the same kind. In a mix, packets from a private to a public address would
/// pass the NAT and arrive from a source that is not a node's address.
public final class AddressChoice {
  /// An address under which a host may be reachable.
  public record Candidate(String host, String address) {}

  /// @param isOwned whether the inventory lists the host by one of its own addresses
  private record NewHost(String name, List<String> privates, String ssh, boolean isOwned) {}

  private final List<NewHost> hosts;
  private final boolean isProbeNeeded;

  /// @param sshAddresses by host, the IP address that SSH connected to; absent if unknown
  public AddressChoice(
      Inventory.Network network, List<HostReport> reports, Map<String, String> sshAddresses) {
    var added = Stream.<NewHost>builder();
    boolean arePeersPrivate = true;
    var seen = reports.stream().filter(report -> report.facts().isPresent()).toList();
    for (var report : seen) {
      var facts = report.facts().orElseThrow();
      var fixed = Addressing.fixed(report.entry(), facts, network);
      if (fixed.isPresent()) {
        arePeersPrivate &= privates(facts).contains(fixed.get());
      } else {
        added.add(
            host(report.entry(), facts, network, sshAddresses.getOrDefault(report.name(), "")));
      }
    }
    // A single host has no peer that could confirm an address.
    hosts = seen.size() > 1 ? added.build().toList() : List.of();
    isProbeNeeded =
        arePeersPrivate
            && hosts.stream().noneMatch(host -> host.privates().isEmpty())
            && hosts.stream()
                .anyMatch(host -> !host.isOwned() && !host.privates().equals(List.of(host.ssh())));
  }

  private static List<String> privates(HostFacts facts) {
    return Addressing.own(facts).stream().filter(Addressing::isPrivate).toList();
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
    var privates = privates(facts);
    return new NewHost(
        entry.name(),
        privates.contains(entry.address()) ? List.of(ssh) : privates,
        ssh,
        own.contains(entry.address()));
  }

  /// The addresses to probe; empty if there is nothing to decide.
  public List<Candidate> candidates() {
    return hosts.stream()
        .filter(_ -> isProbeNeeded)
        .flatMap(
            host ->
                Stream.concat(host.privates().stream(), Stream.of(host.ssh()))
                    .map(address -> new Candidate(host.name(), address)))
        .distinct()
        .toList();
  }

  /// The private addresses if all hosts are reached by one, else the SSH addresses if all are
  /// reached by those.
  public Optional<SortedMap<String, String>> among(Set<Candidate> reached) {
    return among(reached, NewHost::privates).or(() -> among(reached, host -> List.of(host.ssh())));
  }

  private Optional<SortedMap<String, String>> among(
      Set<Candidate> reached, Function<NewHost, List<String>> kind) {
    var chosen = new TreeMap<String, String>();
    for (var host : hosts) {
      kind.apply(host).stream()
          .filter(address -> reached.contains(new Candidate(host.name(), address)))
          .findFirst()
          .ifPresent(address -> chosen.put(host.name(), address));
    }
    return chosen.size() == hosts.size() ? Optional.of(chosen) : Optional.empty();
  }

  /// The choice without evidence, by host.
  public SortedMap<String, String> sshAddresses() {
    var chosen = new TreeMap<String, String>();
    hosts.forEach(host -> chosen.put(host.name(), host.ssh()));
    return chosen;
  }
}
