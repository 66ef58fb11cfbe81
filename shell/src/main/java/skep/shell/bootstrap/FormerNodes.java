package skep.shell.bootstrap;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.plan.HostReport;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.NodeData;
import skep.shell.bootstrap.RemovalRules.Claim;
import skep.shell.bootstrap.SwarmOverSsh.NodeRow;
import skep.shell.command.CommandContext;

/// The dead nodes that a run removes before any host joins, because one more manager would raise
/// the majority that the living ones have to make up. They are the former nodes of hosts that were
/// installed again, and the node of a dead host that is replaced.
///
/// @param manager through which they are removed; empty if no manager answers
record FormerNodes(Optional<RemoteHost> manager, List<FormerNode> all) {
  record FormerNode(HostReport host, NodeRow node) {}

  /// @param replaced name of the host that the operator has asked to replace; empty: none
  /// @throws UserError if one of the nodes may not be removed
  static FormerNodes of(Bootstrap bootstrap, String replaced) {
    var manager = bootstrap.managers().stream().map(bootstrap::connection).findFirst();
    var found = new ArrayList<FormerNode>();
    try {
      var nodes = manager.isEmpty() ? List.<NodeRow>of() : new SwarmOverSsh().nodes(manager.get());
      for (var host : bootstrap.sights()) {
        var claim = claim(bootstrap, host, host.name().equals(replaced));
        if (claim.equals(Optional.of(Claim.REPLACED)) && manager.isEmpty()) {
          throw new UserError(
              Exit.UNREACHABLE,
              "no manager answers; nothing was changed",
              "see skep bootstrap status");
        }
        if (claim.isPresent()) {
          var identity = HostNames.identity(bootstrap, host);
          RemovalRules.formerNodes(identity, claim.get(), HostNames.others(bootstrap, host), nodes)
              .forEach(node -> found.add(new FormerNode(host, node)));
        }
      }
      for (var former : found) {
        check(manager.orElseThrow(), former, former.host().name().equals(replaced));
      }
    } catch (HostException e) {
      throw Bootstrap.failed(e);
    }
    return new FormerNodes(manager, found);
  }

  /// Empty if the run leaves the host alone, or cannot see yet whether it is a member.
  private static Optional<Claim> claim(Bootstrap bootstrap, HostReport host, boolean isReplaced) {
    if (host.member().isPresent()) {
      return bootstrap.isChosen(host) ? Optional.of(Claim.MEMBER) : Optional.empty();
    }
    if (isReplaced) {
      return Optional.of(Claim.REPLACED);
    }
    boolean isSeen = host.facts().filter(facts -> facts.isComplete()).isPresent();
    return bootstrap.isChosen(host) && isSeen && !host.isInSwarm()
        ? Optional.of(Claim.JOINS)
        : Optional.empty();
  }

  private static void check(RemoteHost manager, FormerNode former, boolean isReplaced)
      throws HostException {
    var name = former.host().shownName();
    if (!new SwarmOverSsh().health(manager).isWritable()) {
      throw new UserError(
          Exit.NO_LEADER,
          "the managers have no quorum to remove the old node of %s; nothing was changed"
              .formatted(name),
          "see skep swarm status for the ways out");
    }
    if (!isReplaced) {
      RemovalRules.requireNoHome(
          former.host().entry(), HostData.of(manager, former.node().id(), name));
    }
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  List<String> ids() {
    return all.stream().map(former -> former.node().id()).toList();
  }

  void warnOfData(CommandContext context) {
    for (var former : all) {
      var name = former.host().shownName();
      HostData.warn(
          context, manager.orElseThrow(), former.node().id(), name, NodeData::removalEffects);
      HostData.warnOfEmptyMembers(context, manager.orElseThrow(), former.node().id());
    }
  }

  void remove(CommandContext context) {
    for (var former : all) {
      try {
        new SwarmOverSsh().remove(manager.orElseThrow(), former.node());
      } catch (HostException e) {
        throw Bootstrap.failed(e);
      }
      context.warn(
          "the old node of %s was removed from the swarm".formatted(former.host().shownName()));
    }
  }
}
