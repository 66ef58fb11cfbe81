package skep.shell.bootstrap;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.bootstrap.host.HostFacts.MemberStanding.Lapse;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.plan.Deletions;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.LeftBehind;
import skep.common.Exit;
import skep.common.UserError;

/// The operator's choice between the sides of a swarm that recoveries have split. Pure.
final class SideChoice {
  private SideChoice() {}

  /// A manager of the side to keep; empty if the swarm is not split.
  ///
  /// @param keep the value of `--keep`
  /// @throws UserError if the swarm is split, and `keep` names no side that can be kept
  static Optional<SwarmMembership> kept(List<HostReport> hosts, String keep) {
    var sides = LeftBehind.sides(hosts);
    var kept =
        sides.stream()
            .flatMap(List::stream)
            .filter(host -> List.of(host.name(), host.shownName()).contains(keep))
            .filter(host -> LeftBehind.canBeKept(host, hosts))
            .findFirst()
            .flatMap(HostReport::member);
    if (sides.isEmpty() || kept.isPresent()) {
      return kept;
    }
    throw new UserError(
        Exit.CONFLICT,
        "a recovery has split the swarm, and each side may have changes that the other lacks: %s; nothing was changed"
            .formatted(
                sides.stream().map(side -> names(side.stream())).collect(joining(" against "))),
        sides.stream().map(side -> advice(side, sides, hosts)).collect(joining("; "))
            + ". No volume is deleted, and --keep moves the other side's log aside");
  }

  /// @param hasNode whether the kept side has the node with this id
  /// @throws UserError if a host of another side has no node to return to, and so would go on
  static void requireNodes(List<HostReport> marked, Predicate<String> hasNode) {
    var unknown =
        names(notKept(marked).filter(host -> !hasNode.test(host.member().orElseThrow().node())));
    if (!unknown.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "the side that you keep has no node for %s; nothing was changed".formatted(unknown),
          "there, save the state with `skep swarm backup FILE` and run `skep swarm leave --force`, which deletes that state and the tasks, and keeps the volumes; then this command again, and `skep bootstrap add USER@HOST`");
    }
  }

  /// What the operator gives up with the choice; empty if the swarm is not split.
  static Optional<String> warning(List<HostReport> marked) {
    return Optional.of(names(notKept(marked)))
        .filter(names -> !names.isEmpty())
        .map(
            "warning: the side of %s is given up: its changes are not merged, and the services that only it has are stopped. No volume is deleted"
                ::formatted);
  }

  static Stream<HostReport> notKept(List<HostReport> marked) {
    return marked.stream()
        .filter(host ->
            host.member().flatMap(it -> it.standing().lapse()).equals(Optional.of(Lapse.NOT_KEPT)));
  }

  private static String advice(
      List<HostReport> side, List<List<HostReport>> sides, List<HostReport> hosts) {
    var others = sides.stream().flatMap(List::stream).filter(host -> !side.contains(host));
    var way =
        side.stream()
            .filter(host -> LeftBehind.canBeKept(host, hosts))
            .findFirst()
            .map(host -> "`skep bootstrap apply --keep %s`".formatted(host.shownName()))
            .orElseGet(() ->
                "`skep swarm backup FILE` and `skep swarm leave --force` on %s%s, then `skep bootstrap apply`"
                    .formatted(names(others), Deletions.LEAVE));
    boolean hasManager = side.stream().anyMatch(host -> host.member().orElseThrow().isManager());
    return "to keep %s: %s"
        .formatted(names(side.stream()), hasManager ? way : "first start that side's manager");
  }

  private static String names(Stream<HostReport> hosts) {
    return hosts.map(HostReport::shownName).collect(joining(", "));
  }
}
