package skep.shell.bootstrap;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.bootstrap.SwarmOverSsh.NodeRow;
import skep.view.ManagerChange;
import skep.view.Quorum;

/// Decides which node a host is, and whether the swarm can do without it. Pure.
final class RemovalRules {
  private RemovalRules() {}

  /// What identifies a host of the inventory.
  ///
  /// @param nodeId reported by its daemon, else stored in the swarm; empty: not known
  /// @param aliases its addresses and host names
  record Identity(String name, String shownName, String nodeId, Set<String> aliases) {
    private boolean hasAddressOf(NodeRow node) {
      return nodeId.isEmpty() ? aliases.contains(node.address()) : nodeId.equals(node.id());
    }

    private boolean hasNameOf(NodeRow node) {
      return nodeId.isEmpty()
          && (name.equals(node.inventoryName()) || aliases.contains(node.hostname()));
    }
  }

  /// Finds a host's node by ID, else by address, else by name. It never guesses: the only node that
  /// is down may be one that somebody joined by hand.
  ///
  /// @param given ID or host name from `--node`, or `none`; empty: not given
  /// @return empty if the swarm has no node of this host
  /// @throws UserError if that cannot be decided
  static Optional<NodeRow> nodeOf(
      Identity host, List<Identity> others, List<NodeRow> nodes, String given) {
    boolean isKnown = !host.nodeId().isEmpty();
    var candidates =
        where(
            nodes,
            node ->
                isKnown
                    ? host.hasAddressOf(node)
                    : others.stream().noneMatch(other -> other.hasAddressOf(node)));
    if (given.equals("none") && (!isKnown || candidates.isEmpty())) {
      return Optional.empty();
    }
    if (!given.isEmpty()) {
      var named =
          where(candidates, node -> given.equals(node.id()) || given.equals(node.hostname()));
      if (named.size() != 1) {
        throw new UserError(
            Exit.NOT_FOUND,
            "--node %s does not identify a node that can be %s".formatted(given, host.shownName()),
            "take the ID from skep node ls, or leave --node out");
      }
      return Optional.of(named.getFirst());
    }
    var byAddress = where(candidates, host::hasAddressOf);
    var matches = byAddress.isEmpty() ? where(candidates, host::hasNameOf) : byAddress;
    if (matches.size() == 1) {
      return Optional.of(matches.getFirst());
    }
    var possible =
        matches.isEmpty()
            ? where(candidates, node -> others.stream().noneMatch(other -> other.hasNameOf(node)))
            : matches;
    if (possible.isEmpty()) {
      return Optional.empty();
    }
    var names = possible.stream().map(node -> node.hostname() + " (" + node.id() + ")").toList();
    throw new UserError(
        Exit.CONFLICT,
        "cannot tell whether %s is the node %s; nothing was changed"
            .formatted(host.shownName(), String.join(" or ", names)),
        "name its node with --node ID, or use --node none if it has none");
  }

  private static List<NodeRow> where(List<NodeRow> nodes, Predicate<NodeRow> test) {
    return nodes.stream().filter(test).toList();
  }

  /// The effect of removing a manager. The leader checks the same, but only after the drain.
  ///
  /// @throws UserError if the other managers would have no quorum
  static ManagerChange demotion(String name, Quorum quorum, boolean isUp) {
    // The status of a node and that of its vote do not change at the same moment.
    var change = ManagerChange.demotion(quorum, isUp || quorum.reachable() == quorum.voters());
    if (!change.after().isHeld()) {
      throw new UserError(
          Exit.CONFLICT,
          "removing %s would lose the quorum (%s); nothing was changed"
              .formatted(name, change.effect()),
          "first bring back or remove the managers that are down: see skep swarm status");
    }
    return change;
  }
}
