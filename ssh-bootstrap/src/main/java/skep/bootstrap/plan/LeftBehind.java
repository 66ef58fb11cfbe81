package skep.bootstrap.plan;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.bootstrap.host.HostFacts.MemberStanding.Lapse;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.Role;

/// Finds the hosts that their swarm has left behind, and decides how they return. Pure.
public final class LeftBehind {
  private static final int MANAGERS_TO_LOSE_ONE = 3;

  private LeftBehind() {}

  /// The reports, in which each member of an earlier epoch is marked. Such a member cannot know it
  /// by itself unless it reaches a manager of the new epoch.
  ///
  /// @param kept a manager of the side that the operator keeps; all other sides are marked too
  public static List<HostReport> marked(List<HostReport> hosts, Optional<SwarmMembership> kept) {
    return hosts.stream()
        .map(host ->
            host.member()
                .flatMap(member -> lapse(member, hosts, kept).map(member::leftBehind))
                .map(member -> host.withFacts(host.facts().map(it -> it.withMembership(member))))
                .orElse(host))
        .toList();
  }

  private static Optional<Lapse> lapse(
      SwarmMembership member, List<HostReport> hosts, Optional<SwarmMembership> kept) {
    if (kept.isPresent() && isOnOtherSide(member, kept.get())) {
      return Optional.of(Lapse.NOT_KEPT);
    }
    return isOfEarlierEpoch(member, hosts) ? Optional.of(Lapse.EARLIER_EPOCH) : Optional.empty();
  }

  private static boolean isOnOtherSide(SwarmMembership member, SwarmMembership other) {
    return member.swarm().equals(other.swarm())
        && member.standing().epoch() > 0
        && other.standing().epoch() > 0
        && !member.standing().epochId().equals(other.standing().epochId());
  }

  /// The sides of a swarm between which only the operator can choose; empty if there is no choice.
  /// A side is an epoch that has the highest number, or whose managers still take changes.
  public static List<List<HostReport>> sides(List<HostReport> hosts) {
    var members =
        hosts.stream()
            .flatMap(host -> host.member().stream())
            .filter(member -> member.standing().hasQuorum() || !isOfEarlierEpoch(member, hosts))
            .toList();
    return members.stream()
        .filter(member -> members.stream().anyMatch(other -> isOnOtherSide(member, other)))
        .map(member -> hosts.stream().filter(host -> isOnSide(host, member)).toList())
        .distinct()
        .toList();
  }

  private static boolean isOnSide(HostReport host, SwarmMembership member) {
    return host.member()
        .filter(it -> it.swarm().equals(member.swarm()))
        .filter(it -> it.standing().epochId().equals(member.standing().epochId()))
        .isPresent();
  }

  /// Whether the other sides can rejoin at this host. No node returns to a lower epoch.
  public static boolean canBeKept(HostReport host, List<HostReport> hosts) {
    return host.member()
        .filter(it -> canIssueTicket(it, it) && !isOfEarlierEpoch(it, hosts))
        .isPresent();
  }

  private static boolean isOfEarlierEpoch(SwarmMembership member, List<HostReport> hosts) {
    return member.standing().epoch() > 0
        && hosts.stream()
            .flatMap(host -> host.member().stream())
            .filter(other -> other.swarm().equals(member.swarm()))
            .anyMatch(other -> other.standing().epoch() > member.standing().epoch());
  }

  /// The name of a manager that can bring `member` back; empty if the member has kept up, or if no
  /// such manager answers.
  static Optional<String> manager(SwarmMembership member, List<HostReport> hosts) {
    if (member.standing().lapse().isEmpty()) {
      return Optional.empty();
    }
    return hosts.stream()
        .filter(host -> host.member().filter(other -> canIssueTicket(other, member)).isPresent())
        .map(HostReport::name)
        .findFirst();
  }

  private static boolean canIssueTicket(SwarmMembership manager, SwarmMembership member) {
    return manager.isManager()
        && manager.standing().epoch() > 0
        && manager.swarm().equals(member.swarm());
  }

  /// The inventory in which returning managers have their role again. That holds only while the
  /// swarm has not got other managers since, and only as far as the number of managers stays odd.
  ///
  /// @param chosen names of the hosts that may be changed
  public static Inventory withFormerManagers(
      Inventory inventory, List<HostReport> hosts, Set<String> chosen) {
    int managers = inventory.managers().size();
    var former =
        hosts.stream()
            .filter(host -> chosen.contains(host.name()) && host.entry().role() == Role.WORKER)
            .filter(host ->
                host.member()
                    .filter(it -> it.standing().hasLog() && manager(it, hosts).isPresent())
                    .isPresent())
            .map(HostReport::name)
            .toList();
    if (managers >= MANAGERS_TO_LOSE_ONE || managers + former.size() < MANAGERS_TO_LOSE_ONE) {
      return inventory;
    }
    var promoted =
        (managers + former.size()) % 2 == 0 ? former.subList(0, former.size() - 1) : former;
    return inventory.withHosts(
        inventory.hosts().stream()
            .map(host -> promoted.contains(host.name()) ? host.withRole(Role.MANAGER) : host)
            .toList());
  }
}
