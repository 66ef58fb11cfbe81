package skep.bootstrap.plan;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.plan.BootstrapPlan.Release;
import skep.bootstrap.plan.HostReport.ListedNode;
import skep.bootstrap.plan.Preflight.HostProblem;
import skep.model.SkepVersion;

/// Preflight checks of skep's own versions. Pure.
///
/// - A run installs nothing while a host or a node has a newer release.
/// - A run puts no new daemon into a swarm that has a manager older than [SkepVersion#OLDEST]. A
///   swarm of one host may be of any release.
/// - A run does not make the managers refuse an old worker that it cannot upgrade.
///
/// What a host says of itself overrides what the managers have stored about its node.
final class VersionChecks {
  /// All releases before this one call themselves 0.1.0-SNAPSHOT.
  private static final SkepVersion FIRST_NUMBERED = new SkepVersion(0, 5, 0);

  private static final String STEP_THROUGH =
      "first upgrade the swarm with `skep bootstrap apply` of skep %s; docs/hosts/compatibility.md says how to build it"
          .formatted(SkepVersion.OLDEST);

  /// A host of the run, a node of the swarm, or both.
  private record Machine(Optional<HostReport> host, Optional<ListedNode> node) {
    String name() {
      return host.map(HostReport::shownName).orElseGet(() -> node.orElseThrow().hostname());
    }

    Optional<SwarmMembership> member() {
      return host.flatMap(HostReport::member);
    }

    boolean isInSwarm() {
      return node.isPresent() || host.filter(HostReport::isInSwarm).isPresent();
    }

    boolean isManager() {
      return member()
          .map(SwarmMembership::isManager)
          .or(() -> node.map(ListedNode::isManager))
          .orElseGet(() -> host.orElseThrow().entry().role() == Role.MANAGER);
    }

    boolean isReady() {
      return node.filter(ListedNode::isReady).isPresent();
    }

    boolean isChangedBy(Set<String> chosen) {
      return host.filter(it -> chosen.contains(it.name())).isPresent();
    }

    /// The releases of the daemon and of the installed program, or else that of the node.
    List<SkepVersion> versions() {
      var daemon = host.flatMap(HostReport::membership).map(SwarmMembership::version);
      var program = host.flatMap(HostReport::facts).map(facts -> facts.skep().file("program"));
      var own =
          Stream.concat(daemon.stream(), program.stream())
              .flatMap(text -> SkepVersion.parse(text).stream())
              .toList();
      return own.isEmpty() ? node.stream().map(ListedNode::version).toList() : own;
    }

    boolean runs(Predicate<SkepVersion> test) {
      return versions().stream().findFirst().filter(test).isPresent();
    }

    boolean isTooOld() {
      return runs(version -> version.isOlderThan(SkepVersion.OLDEST));
    }

    /// The release that it runs, for people. Only a node's level tells the first releases apart.
    String release() {
      var version = versions().getFirst();
      return version.isOlderThan(FIRST_NUMBERED)
          ? node.map(ListedNode::version)
              .filter(stored -> stored.isOlderThan(FIRST_NUMBERED))
              .map(SkepVersion::toString)
              .orElse("0.4.0 or older")
          : version.toString();
    }
  }

  private final List<HostReport> reports;
  private final List<Machine> machines = new ArrayList<>();

  VersionChecks(List<HostReport> reports) {
    this.reports = reports;
    var nodes = new ArrayList<>(listedNodes(reports));
    for (var report : reports) {
      if (report.facts().isPresent()) {
        var node = nodes.stream().filter(it -> isNodeOf(report, it)).findFirst();
        node.ifPresent(nodes::remove);
        machines.add(new Machine(Optional.of(report), node));
      }
    }
    nodes.forEach(node -> machines.add(new Machine(Optional.empty(), Optional.of(node))));
  }

  /// A manager without a quorum may have an outdated list.
  private static List<ListedNode> listedNodes(List<HostReport> reports) {
    return reports.stream()
        .filter(it -> !it.nodes().isEmpty())
        .filter(it -> it.member().filter(SwarmMembership::isManager).isPresent())
        .max(Comparator.comparing(it -> it.member().orElseThrow().standing().hasQuorum()))
        .map(HostReport::nodes)
        .orElse(List.of());
  }

  private static boolean isNodeOf(HostReport host, ListedNode node) {
    return host.member()
        .map(member -> member.node().equals(node.id()))
        .orElseGet(() ->
            host.isInSwarm()
                && host.facts().orElseThrow().platform().hostname().equals(node.hostname()));
  }

  private List<Machine> members(Predicate<Machine> test) {
    return machines.stream().filter(Machine::isInSwarm).filter(test).toList();
  }

  /// Whether the host is a worker whose daemon runs, and is too old for the swarm to admit. Its
  /// node becomes ready only after an upgrade.
  boolean isRefused(HostReport host) {
    return members(this::isRefused).stream().anyMatch(it -> it.host().equals(Optional.of(host)));
  }

  /// While only some managers are upgraded, the leader decides, and the node's state shows how. A
  /// member that has to rejoin is upgraded first in any case.
  private boolean isRefused(Machine worker) {
    if (worker.member().isEmpty() || worker.isManager() || !worker.isTooOld()) {
      return false;
    }
    long upgraded = upgradedManagers();
    return worker.member().orElseThrow().standing().lapse().isPresent()
        || (upgraded > 0 && (!worker.isReady() || upgraded == members(Machine::isManager).size()));
  }

  private int upgradedManagers() {
    return members(it -> it.isManager() && it.runs(SkepVersion.OLDEST::isOlderThan)).size();
  }

  /// @param chosen names of the hosts that the run changes
  List<HostProblem> problems(Release release, Set<String> chosen) {
    var problems = new ArrayList<HostProblem>();
    reports.stream()
        .filter(host -> chosen.contains(host.name()))
        .filter(host -> host.facts().filter(facts -> hasUnknown(facts, release)).isPresent())
        .forEach(host -> problems.add(unknown(host)));
    var given = SkepVersion.parse(release.version()).filter(it -> !it.isOlderThan(FIRST_NUMBERED));
    if (given.isEmpty()) {
      if (machines.stream().anyMatch(it -> !it.versions().isEmpty())) {
        problems.add(
            HostProblem.problem(
                "",
                "the jar to install does not tell its release, so it may be older than skep on the hosts",
                "use the jar of a current release"));
      }
      return problems;
    }
    var version = given.get();
    downgrade(version).ifPresent(problems::add);
    if (SkepVersion.OLDEST.isOlderThan(version)) {
      var managers = oldManagers(version, chosen);
      problems.addAll(managers.map(List::of).orElseGet(() -> oldWorkers(version, chosen)));
    }
    return problems;
  }

  /// An inspection without root is repeated before any change, and may then ask the daemon.
  private static boolean hasUnknown(HostFacts facts, Release release) {
    var skep = facts.skep();
    boolean isToldByDaemon =
        skep.file("jar").equals("/opt/skep/" + skep.file("current") + "/skep.jar")
            && skep.membership().flatMap(it -> SkepVersion.parse(it.version())).isPresent();
    return facts.isComplete()
        && skep.files().containsKey("program")
        && SkepVersion.parse(skep.file("program")).isEmpty()
        && !isToldByDaemon
        && !release.isCurrentOn(facts);
  }

  private static HostProblem unknown(HostReport host) {
    boolean isByHand = host.facts().orElseThrow().skep().file("current").isEmpty();
    return HostProblem.problem(
        host.name(),
        "has a skep that does not tell its version, and may be newer than this one",
        "fix on %s: see `skep --version`; if that skep is damaged, run `sudo rm %s`, and use the newest skep that the swarm has run"
            .formatted(
                host.shownName(), isByHand ? "/usr/local/lib/skep.jar" : "/opt/skep/current"));
  }

  private Optional<HostProblem> downgrade(SkepVersion version) {
    return machines.stream()
        .flatMap(it -> it.versions().stream())
        .filter(version::isOlderThan)
        .max(Comparator.naturalOrder())
        .map(newest ->
            HostProblem.problem(
                "",
                "skep %s is older than skep %s on %s, and skep never installs an older version"
                    .formatted(
                        version,
                        newest,
                        machines.stream()
                            .filter(it -> it.versions().contains(newest))
                            .map(Machine::name)
                            .collect(joining(", "))),
                "run this command with skep %s or newer, and without the --jar of an older one"
                    .formatted(newest)));
  }

  private Optional<HostProblem> oldManagers(SkepVersion version, Set<String> chosen) {
    var old = members(it -> it.isManager() && it.isTooOld());
    if (old.isEmpty()) {
      return Optional.empty();
    }
    var text =
        "skep %s shares a swarm only with %s or newer, but the %s"
            .formatted(
                version,
                SkepVersion.OLDEST,
                old.stream()
                    .map(it -> "manager %s runs %s".formatted(it.name(), it.release()))
                    .collect(joining(", the ")));
    if (members(_ -> true).size() > 1) {
      return Optional.of(HostProblem.problem("", text, STEP_THROUGH));
    }
    // A run restarts no manager while the quorum of the inventory needs it.
    boolean isUpgradedFirst =
        old.getFirst().isChangedBy(chosen)
            && reports.stream().noneMatch(it -> it.isAway() && it.entry().role() == Role.MANAGER);
    return isUpgradedFirst || machines.size() == 1
        ? Optional.empty()
        : Optional.of(
            HostProblem.problem("", text, "first upgrade that host alone: skep bootstrap apply"));
  }

  private List<HostProblem> oldWorkers(SkepVersion version, Set<String> chosen) {
    var problems = new ArrayList<HostProblem>();
    boolean bringsFirstManager =
        upgradedManagers() == 0
            && machines.stream().anyMatch(it -> it.isManager() && it.isChangedBy(chosen));
    for (var worker : members(it -> !it.isManager() && it.isTooOld())) {
      var runs = "the worker %s runs skep %s".formatted(worker.name(), worker.release());
      var refusal =
          "%s, which managers of %s refuse, and this run does not upgrade it"
              .formatted(runs, version);
      var upgrade =
          worker.host().isPresent()
              ? "first upgrade all hosts: skep bootstrap apply"
              : "upgrade it with `skep bootstrap apply` when SSH reaches it, or remove it from the swarm";
      if (members(Machine::isManager).isEmpty()) {
        problems.add(
            HostProblem.problem(
                "",
                "%s, and no manager tells whether it is too old for %s".formatted(runs, version),
                "include a manager of its swarm in this run"));
      } else if (!worker.isChangedBy(chosen)) {
        boolean isBlocking = isRefused(worker) || (bringsFirstManager && worker.isReady());
        var grade = isBlocking ? HostProblem.Grade.PROBLEM : HostProblem.Grade.NOTE;
        problems.add(new HostProblem("", grade, refusal, upgrade));
      }
    }
    return problems;
  }
}
