package skep.bootstrap.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.Preflight.HostProblem;

/// Preflight checks of node addresses and of the address pool.
final class AddressChecks {
  private AddressChecks() {}

  static List<HostProblem> problems(Inventory inventory, List<HostReport> reports) {
    var problems = new ArrayList<HostProblem>();
    for (var report : reports) {
      report
          .facts()
          .filter(facts -> !facts.isMember())
          .flatMap(facts -> address(inventory, report, facts))
          .ifPresent(problems::add);
    }

    var wanted = inventory.network().pool();
    reports.stream()
        .flatMap(report -> report.membership().stream())
        .map(SwarmMembership::pool)
        .filter(actual -> !actual.ranges().isEmpty() && !wanted.orElse(actual).equals(actual))
        .findFirst()
        .ifPresent(actual -> problems.add(poolDiffers(wanted.orElse(actual), actual)));
    return problems;
  }

  private static Optional<HostProblem> address(
      Inventory inventory, HostReport report, HostFacts facts) {
    var name = report.name();
    if (Addressing.isIpv6Only(facts)) {
      return Optional.of(
          HostProblem.problem(
              name,
              "is IPv6-only, which skep does not support: nodes communicate over IPv4",
              "give it an IPv4 address that the other hosts reach; a private network or a VPN will do"));
    }
    var address = Addressing.of(report.entry(), facts, inventory.network());
    if (address.isEmpty()) {
      return Optional.of(
          HostProblem.problem(
              name,
              "has no address that other nodes could dial",
              "set `private: ADDRESS` for it in the inventory"));
    }
    var listed = inventory.find(report.entry()).orElse(report.entry());
    var own = Addressing.own(facts);
    if (Addressing.fixed(listed, facts, inventory.network()).isPresent()
        || own.isEmpty()
        || !isKnownToBeNew(facts)) {
      return Optional.empty();
    }
    if (!own.contains(address)) {
      return Optional.of(
          HostProblem.note(
              name, "is behind NAT: other nodes will connect to its SSH address " + address));
    }
    return Addressing.isUsable(listed.address()) && !listed.address().equals(address)
        ? Optional.of(
            HostProblem.note(
                name,
                "will use its private address %s for traffic between the hosts".formatted(address)))
        : Optional.empty();
  }

  /// A login that is not yet root sees a daemon's socket, but cannot ask it for its swarm.
  private static boolean isKnownToBeNew(HostFacts facts) {
    var skep = facts.skep();
    return skep.membership().map(known -> !known.isMember()).orElse(skep.file("socket").isEmpty());
  }

  /// Only a note: a saved inventory must not undo a later `swarm update`.
  private static HostProblem poolDiffers(PoolSettings wanted, PoolSettings actual) {
    return new HostProblem(
        "",
        HostProblem.Grade.NOTE,
        "the swarm keeps its address pool %s (/%d subnets): bootstrap sets it only for a new swarm"
            .formatted(String.join(",", actual.ranges()), actual.maskLength()),
        "to change it: skep swarm update"
            + wanted.ranges().stream()
                .map(range -> " --default-addr-pool " + range)
                .collect(Collectors.joining())
            + " --default-addr-pool-mask-length "
            + wanted.maskLength());
  }
}
