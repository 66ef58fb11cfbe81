package skep.health;

import java.util.Collection;
import java.util.List;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.Reachability;

/// The managers of a swarm, computed from its nodes with leadership and reachability filled in.
/// Pending role changes count as done.
public final class ManagerCount {
  private ManagerCount() {}

  public static Quorum of(Collection<Node> nodes) {
    var managers = nodes.stream().filter(node -> node.spec().role() == NodeRole.MANAGER).toList();
    long answering = managers.stream().filter(ManagerCount::isAnswering).count();
    return new Quorum(managers.size(), (int) answering);
  }

  /// A voter must answer the other managers; a new manager must be a ready node.
  public static boolean isAnswering(Node node) {
    return node.managerStatus()
        .filter(manager -> manager.voter())
        .map(manager -> manager.reachability() == Reachability.REACHABLE)
        .orElse(node.status().state() == NodeState.READY);
  }

  /// Names of ready workers that can be promoted.
  public static List<String> candidates(Collection<Node> nodes) {
    return nodes.stream()
        .filter(node -> node.spec().role() == NodeRole.WORKER && node.managerStatus().isEmpty())
        .filter(node -> node.status().state() == NodeState.READY)
        .filter(node -> node.description().outdatedManager().isEmpty())
        .map(node -> isUnique(node.hostname(), nodes) ? node.hostname() : node.id())
        .toList();
  }

  private static boolean isUnique(String hostname, Collection<Node> nodes) {
    return !hostname.isEmpty()
        && nodes.stream().filter(node -> node.hostname().equals(hostname)).count() == 1;
  }
}
