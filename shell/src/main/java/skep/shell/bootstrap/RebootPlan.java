package skep.shell.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.bootstrap.host.RebootNeed;
import skep.bootstrap.plan.Deletions;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeState;
import skep.model.Node.Reachability;
import skep.spec.RebootTurn;

/// Decides which hosts `bootstrap reboot` takes, in which order, and when it refuses. Pure.
///
/// @param notes for people, about the hosts that are left out
record RebootPlan(List<Turn> turns, List<String> notes) {
  /// A host that the operator has named, or any host if none was named.
  ///
  /// @param name in the inventory
  /// @param obstacle why it cannot be rebooted from here; then `bootId` may be empty
  /// @param need of its updates; [RebootNeed#REQUIRED] if that does not matter
  record RebootHost(
      String name,
      String shownName,
      String nodeId,
      String bootId,
      RebootNeed need,
      Optional<String> obstacle) {}

  /// @param reboots false if the node only has to be returned to service after an earlier run
  /// @param costs for people: what does not work meanwhile
  record Turn(RebootHost host, boolean reboots, List<String> costs, BalancerWait balancerWait) {}

  /// @param nodes as the API lists them
  /// @param shortages what the reboot of a node costs its services
  /// @param balancerWait the operator's choice
  /// @throws UserError if a reboot is not safe
  static RebootPlan of(
      List<RebootHost> hosts,
      List<Node> nodes,
      boolean isAutolocked,
      Function<Node, List<String>> shortages,
      Optional<Duration> balancerWait) {
    Function<RebootHost, Optional<Node>> nodeOf =
        host -> nodes.stream().filter(node -> node.id().equals(host.nodeId())).findFirst();
    var due = hosts.stream().filter(host -> isDue(host, nodeOf.apply(host))).toList();
    var chosen =
        hosts.stream()
            .filter(host -> due.contains(host) || openTurn(nodeOf.apply(host)).isPresent())
            .toList();
    var notes = notes(hosts.stream().filter(host -> !due.contains(host)).toList());
    if (chosen.isEmpty()) {
      return new RebootPlan(List.of(), notes);
    }
    chosen.forEach(host -> checkHost(host, nodeOf.apply(host), isAutolocked && due.contains(host)));
    checkSwarm(chosen, nodes);
    var turns = new ArrayList<Turn>();
    for (var host : chosen) {
      var node = nodeOf.apply(host).orElseThrow();
      var costs = due.contains(host) ? costs(node, nodes, shortages) : List.<String>of();
      var wait = BalancerWait.of(node, nodes.size(), balancerWait);
      turns.add(new Turn(host, due.contains(host), costs, wait));
    }
    turns.sort(Comparator.comparingInt(turn -> rank(nodeOf.apply(turn.host()).orElseThrow())));
    return new RebootPlan(turns, notes);
  }

  /// Refuses to reboot a manager that the ends of a broken link may need for their majority.
  RebootPlan checkLinks(List<Problem> links, List<Node> nodes) {
    for (var link : links) {
      for (var node : nodes) {
        if (node.isManagerOrToBe()
            && !NodeHealth.isLinkOf(link, node)
            && turns.stream()
                .anyMatch(it -> it.reboots() && it.host().nodeId().equals(node.id()))) {
          throw refusal(
              "cannot reboot %s while %s".formatted(node.name(), link.text()), link.fix());
        }
      }
    }
    return this;
  }

  /// A host is also due if an earlier run was interrupted just before its reboot.
  private static boolean isDue(RebootHost host, Optional<Node> node) {
    return host.need() == RebootNeed.REQUIRED
        || openTurn(node).flatMap(RebootTurn::bootId).equals(Optional.of(host.bootId()));
  }

  private static Optional<RebootTurn> openTurn(Optional<Node> node) {
    return node.map(RebootTurn::new).filter(RebootTurn::isOpen);
  }

  private static List<String> notes(List<RebootHost> notDue) {
    var notes = new ArrayList<String>();
    for (var need : List.of(RebootNeed.NOT_REQUIRED, RebootNeed.UNKNOWN)) {
      var names =
          notDue.stream().filter(it -> it.need() == need).map(RebootHost::shownName).toList();
      var text =
          need == RebootNeed.UNKNOWN
              ? "cannot tell whether a reboot is required on %s: there is no mark, and no installed"
                  + " kernel to compare; to reboot anyway, leave out --if-required"
              : "no reboot is required on %s";
      if (!names.isEmpty()) {
        notes.add(text.formatted(String.join(", ", names)));
      }
    }
    return notes;
  }

  /// An unfinished turn comes first, then workers, then managers, and the leader last.
  private static int rank(Node node) {
    if (new RebootTurn(node).isOpen()) {
      return 0;
    }
    return node.managerStatus().map(manager -> manager.leader() ? 3 : 2).orElse(1);
  }

  private static void checkHost(RebootHost host, Optional<Node> node, boolean isAutolocked) {
    var name = host.shownName();
    boolean hasBegun = openTurn(node).isPresent();
    if (host.obstacle().isPresent() && hasBegun) {
      throw refusal(
          "the reboot of %s cannot be continued: %s".formatted(name, host.obstacle().get()),
          RebootRunner.notBackHint(name));
    }
    var obstacle =
        host.obstacle()
            .or(() ->
                node.isEmpty() ? Optional.of("it is not a node of the swarm") : Optional.empty())
            .or(() ->
                hasBegun || node.orElseThrow().status().state() == NodeState.READY
                    ? Optional.empty()
                    : Optional.of("its node is not ready"));
    if (obstacle.isPresent()) {
      throw refusal(
          "cannot reboot %s: %s".formatted(name, obstacle.get()),
          "fix that, or name only the other hosts: skep bootstrap reboot HOST...");
    }
    for (var copy : node.orElseThrow().status().copies()) {
      throw refusal(
          "cannot reboot %s: a second host, %s, has the identity of its node".formatted(name, copy),
          "run `skep swarm leave --force` on %s first".formatted(copy) + Deletions.LEAVE);
    }
    if (isAutolocked && node.orElseThrow().isManagerOrToBe()) {
      throw refusal(
          "autolock would keep the manager %s locked after its reboot".formatted(name),
          "turn it off meanwhile with skep swarm update --autolock=false, or name only workers");
    }
  }

  private static void checkSwarm(List<RebootHost> chosen, List<Node> nodes) {
    for (var node : nodes) {
      boolean hasBegun = new RebootTurn(node).isOpen();
      if (hasBegun && chosen.stream().noneMatch(host -> host.nodeId().equals(node.id()))) {
        throw refusal(
            "the reboot of %s is not finished".formatted(node.name()),
            "finish it first: skep bootstrap reboot --if-required " + node.name());
      }
      if (!hasBegun && isMissingManager(node)) {
        throw refusal(
            "the manager %s is away, so a reboot could cost the quorum".formatted(node.name()),
            NodeHealth.linkAdvice(node)
                .orElse("bring it back or replace it first; see skep swarm status"));
      }
    }
  }

  static boolean isMissingManager(Node node) {
    return node.isManagerOrToBe()
        && node.managerStatus()
            .filter(ManagerStatus::voter)
            .filter(manager -> manager.reachability() == Reachability.REACHABLE)
            .isEmpty();
  }

  private static UserError refusal(String reason, String hint) {
    return new UserError(Exit.CONFLICT, reason + "; nothing was changed", hint);
  }

  private static List<String> costs(
      Node node, List<Node> nodes, Function<Node, List<String>> shortages) {
    var costs = new ArrayList<String>();
    if (nodes.size() == 1) {
      costs.add("the site is down, because this is its only host");
    } else if (node.isManagerOrToBe() && nodes.stream().filter(Node::isManagerOrToBe).count() < 3) {
      costs.add("the swarm has no quorum, so nothing can be changed");
    }
    costs.addAll(shortages.apply(node));
    return costs;
  }
}
