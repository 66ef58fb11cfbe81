package skep.shell.bootstrap;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.plan.Deletions;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.ManagerChange;
import skep.health.NodeData;
import skep.health.Quorum;
import skep.model.Node.NodeState;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.shell.bootstrap.SwarmOverSsh.NodeRow;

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

    private boolean mayBe(NodeRow node) {
      return hasAddressOf(node) || hasNameOf(node);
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

  /// Whether the removal of a host is that of `node`, whose identity the host has or had. A copy of
  /// the host may have taken that identity over.
  ///
  /// @param hasLeft whether the host is known to be in no swarm
  /// @throws UserError while two hosts have the identity
  static boolean removesNode(String shownName, boolean hasLeft, NodeRow node) {
    if (hasLeft) {
      return node.state() == NodeState.DOWN;
    }
    if (!node.copies().isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s shares the identity of its node with another host: %s serves, and %s is refused; nothing was changed"
              .formatted(shownName, node.address(), String.join(", ", node.copies())),
          "run `skep swarm leave --force` on the refused host first" + Deletions.LEAVE);
    }
    return true;
  }

  /// Why a run looks for the former nodes of a host.
  enum Claim {
    /// The host is in no swarm, and is about to join.
    JOINS,
    /// The host has a node. Earlier versions let it join beside its dead self.
    MEMBER,
    /// The operator has asked to replace the host, and its daemon is no member or does not answer.
    REPLACED
  }

  /// The nodes that a host was before: those with its stored ID, its name in the inventory or its
  /// address. A node without a host name is an unfinished join, which the leader removes.
  ///
  /// @throws UserError if the place of a host is taken by a node that may be alive
  static List<NodeRow> formerNodes(
      Identity host, Claim claim, List<Identity> others, List<NodeRow> nodes) {
    var free =
        where(
            nodes,
            node ->
                !node.hostname().isEmpty()
                    && others.stream().noneMatch(other -> other.nodeId().equals(node.id())));
    var own =
        where(
            free,
            node ->
                host.nodeId().equals(node.id())
                    || host.name().equals(node.inventoryName())
                    || host.aliases().contains(node.address()));
    if (claim == Claim.MEMBER) {
      return nodes.stream().anyMatch(host::hasAddressOf)
          ? where(own, node -> node.state() == NodeState.DOWN && !host.hasAddressOf(node))
          : List.of();
    }
    boolean isUnknown = own.isEmpty() && host.nodeId().isEmpty() && !free.isEmpty();
    var found = claim == Claim.REPLACED && isUnknown ? guessed(host, others, free) : own;
    for (var node : found) {
      if (claim == Claim.REPLACED ? node.isReady() : node.state() != NodeState.DOWN) {
        throw new UserError(
            Exit.CONFLICT,
            "%s does not answer as the node %s (%s), but the swarm calls that node %s; nothing was changed"
                .formatted(host.shownName(), node.hostname(), node.id(), node.state().wire()),
            "repair the connection to that node's host, or turn it off and wait until skep node ls"
                + " shows it as Down");
      }
    }
    return found;
  }

  /// The node of a dead host where neither ID nor address tells, as with private addresses: the one
  /// with its host name, or else the only one that no other host can be.
  private static List<NodeRow> guessed(Identity host, List<Identity> others, List<NodeRow> free) {
    var named = where(free, host::hasNameOf);
    var found = named.isEmpty() ? free : named;
    var node = found.getFirst();
    if (found.size() > 1
        || others.stream().anyMatch(other -> named.isEmpty() && other.mayBe(node))) {
      throw new UserError(
          Exit.CONFLICT,
          "it is not clear which of the nodes that are down was %s; nothing was changed"
              .formatted(host.shownName()),
          "find it with skep node ls, remove it with skep node rm%s, then type the same line again"
              .formatted(Deletions.NODE));
    }
    return found;
  }

  /// Only `bootstrap replace` removes the home of a volume, because the operator has to decide what
  /// becomes of the data.
  ///
  /// @param data of the host's former node
  static void requireNoHome(HostEntry host, NodeData data) {
    var homes =
        data.volumes().stream()
            .filter(volume ->
                volume.copyOn(data.nodeId()).filter(on -> on.role() == CopyRole.HOME).isPresent())
            .map(VolumeInfo::name)
            .toList();
    if (!homes.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT,
          "%s was installed again, but its old node is the home of %s; nothing was changed"
              .formatted(data.node(), String.join(", ", homes)),
          (data.volumes().stream()
                      .anyMatch(
                          it -> it.name().equals(homes.getFirst()) && it.cluster().isPresent())
                  ? "to remove the old node, and start its cluster members empty: skep bootstrap replace %2$s %3$s"
                  : "continue from a copy, as `skep volume inspect --pretty %1$s` advises, and run this again; to remove the old node anyway, and give up its volumes: skep bootstrap replace %2$s %3$s")
              .formatted(homes.getFirst(), host.name(), host.address()));
    }
  }

  /// A note if the managers among these nodes are an even number.
  static Optional<String> evenManagers(List<NodeRow> nodes) {
    int count = where(nodes, NodeRow::isManager).size();
    return count % 2 == 0
        ? Optional.of(
            "note: %d managers remain, an even number: skep bootstrap add --role manager USER@HOST"
                .formatted(count))
        : Optional.empty();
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
