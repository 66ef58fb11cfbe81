package skep.cluster.api.swarm;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.ReportedProblem;
import skep.core.rehearse.ManagerLinks;
import skep.core.store.ClusterState;
import skep.health.ProblemKind;
import skep.model.Node;
import skep.protocol.ManagerReport;
import skep.protocol.ManagerReport.HeardNodes;

/// The pairs of living nodes that do not reach each other. Pure.
///
/// A link between managers is broken if one end has long missed the other, while a third manager
/// steadily hears both. The reports of one end and of the third suffice, so every manager finds the
/// same. The leader's link to any node is broken if the state says so.
///
/// @param leader the working leader that any manager reports
record BrokenLinks(
    ClusterState state, List<ManagerReport> reports, Optional<Node> leader, List<Link> links)
    implements ManagerLinks {
  /// @param ends sorted by name
  record Link(List<Node> ends) {
    Link(Node one, Node other) {
      this(
          Stream.of(one, other)
              .sorted(Comparator.comparing(Node::name).thenComparing(Node::id))
              .toList());
    }

    boolean has(String raftId) {
      return ends.stream()
          .flatMap(end -> end.managerStatus().stream())
          .anyMatch(it -> it.raftId().equals(raftId));
    }
  }

  static BrokenLinks of(ClusterState state, List<ManagerReport> reports) {
    var links = new ArrayList<Link>();
    for (var end : reports) {
      for (var other : end.members()) {
        if (other.lastContactMs().filter(age -> age < 2 * HeardNodes.GAP_MS).isEmpty()
            && reports.stream()
                .anyMatch(third -> reaches(third, end.id()) && reaches(third, other.id()))) {
          state
              .manager(end.id())
              .flatMap(one -> state.manager(other.id()).map(two -> new Link(one, two)))
              .ifPresent(links::add);
        }
      }
    }
    var leader =
        reports.stream()
            .filter(ManagerReport::isLed)
            .max(Comparator.comparingLong(ManagerReport::term))
            .flatMap(ManagerReport::leader)
            .flatMap(state::manager);
    for (var node : state.nodes().values()) {
      // A witness that has just become the leader still has to meet the node.
      node.status()
          .reachedBy()
          .flatMap(witness -> leader.filter(it -> !it.equals(node) && !it.name().equals(witness)))
          .ifPresent(it -> links.add(new Link(it, node)));
    }
    return new BrokenLinks(state, reports, leader, links.stream().distinct().toList());
  }

  private static boolean reaches(ManagerReport manager, String raftId) {
    return !manager.id().equals(raftId) && manager.steadyContactMs(raftId).isPresent();
  }

  @Override
  public boolean separates(String one, String other) {
    return !one.equals(other) && links.stream().anyMatch(link -> link.has(one) && link.has(other));
  }

  /// The largest number of arbitrary `voters` that may fail while a remaining one still reaches a
  /// majority; -1 if none reaches a majority now.
  int tolerance(List<String> voters, int needed) {
    if (voters.stream()
        .noneMatch(one -> voters.stream().anyMatch(other -> separates(one, other)))) {
      return Math.max(-1, voters.size() - needed);
    }
    if (!hasQuorum(voters, needed)) {
      return -1;
    }
    return 1
        + voters.stream()
            .mapToInt(
                lost -> tolerance(voters.stream().filter(id -> !id.equals(lost)).toList(), needed))
            .min()
            .orElseThrow();
  }

  /// @param isLed whether the manager that was asked can send a command to the leader
  List<ReportedProblem> problems(boolean isLed) {
    return links.stream().map(link -> problem(link, isLed)).toList();
  }

  private ReportedProblem problem(Link link, boolean isLed) {
    var names = link.ends().stream().map(Node::name).toList();
    var both = String.join(" and ", names);
    var text =
        "the link between %s is broken: both run, but they do not reach each other".formatted(both);
    var managers = link.ends().stream().flatMap(end -> end.managerStatus().stream()).toList();
    var ports =
        managers.stream()
            .map(it -> it.addr() + (managers.size() > 1 ? ", " + it.raftAddr() : ""))
            .toList();
    var fix =
        "check the network and the firewalls between %s, for TCP to %s"
            .formatted(both, String.join(", ", ports));
    boolean hasLeader = leader.filter(link.ends()::contains).isPresent();
    var better = betterLeader();
    if (hasLeader && better.isPresent()) {
      fix =
          (isLed ? "" : "on " + better.get() + ": ") + "skep swarm transfer-leader " + better.get();
    }
    var name = String.join("/", names);
    return ReportedProblem.of(
        ProblemKind.LINK_BROKEN.word(), name, name, hasLeader, text, text, fix);
  }

  /// Returns a follower without a broken link. If a worker is cut off, the follower must be that
  /// worker's witness, because no other manager is known to reach the worker.
  private Optional<String> betterLeader() {
    var witnesses =
        state.nodes().values().stream()
            .filter(node -> node.managerStatus().isEmpty())
            .flatMap(node -> node.status().reachedBy().stream())
            .toList();
    return reports.stream()
        .filter(it -> it.isLed() && it.role().equals("follower"))
        .filter(it -> links.stream().noneMatch(link -> link.has(it.id())))
        .flatMap(it -> state.manager(it.id()).stream())
        .map(Node::name)
        .filter(name -> witnesses.stream().allMatch(name::equals))
        .findFirst();
  }
}
