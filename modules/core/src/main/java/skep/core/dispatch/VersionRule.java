package skep.core.dispatch;

import static java.util.stream.Collectors.joining;
import static skep.model.SkepVersion.CURRENT;
import static skep.model.SkepVersion.OLDEST;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.SkepVersion;
import skep.model.StatusTexts;

/// Decides which programs are too old to work with this daemon, and words each refusal. Pure.
///
/// - A node is judged by its feature level, and a client by the version that it sends.
/// - Only a running program is refused. Stored data of any release is accepted.
/// - A newer program is never refused, because only it knows how old its peers may be.
/// - Each refusal names both versions and the next step. A result is empty if nothing is refused.
public final class VersionRule {
  private VersionRule() {}

  public static boolean isTooOld(int level) {
    return level < Feature.OLDEST_LEVEL;
  }

  /// A request without a readable version is served, because it may come from any HTTP client.
  public static Optional<String> clientRefusal(String header) {
    return SkepVersion.parse(header)
        .filter(version -> version.isOlderThan(OLDEST))
        .map(version ->
            "this client is skep %s, and the daemon's skep %s needs %s or later: install skep %s on the client's machine"
                .formatted(version, CURRENT, OLDEST, CURRENT));
  }

  /// A manager's refusal of a host that asks to join. That host's own program prints the text.
  public static Optional<String> joinRefusal(int level) {
    return ifTooOld(
        level,
        "this host runs skep %s, and the manager's skep %s needs %s or later: install skep %s on this host, and join again"
            .formatted(SkepVersion.ofLevel(level), CURRENT, OLDEST, CURRENT));
  }

  /// The leader's refusal of a session. The text is sent to the agent, and is also the status
  /// message of its node.
  public static Optional<String> sessionRefusal(NodeDescription node) {
    return ifTooOld(
        node.level(),
        StatusTexts.REFUSED_VERSION
            + "%s, and the leader's skep %s needs %s or later; `skep bootstrap apply` upgrades it"
                .formatted(SkepVersion.of(node), CURRENT, OLDEST));
  }

  /// An agent's refusal of the leader that has welcomed it.
  public static Optional<String> leaderRefusal(String address, int level) {
    return ifTooOld(
        level,
        "the leader at %s runs skep %s, and this node's skep %s needs %s or later. This node keeps its containers and takes no tasks: install the leader's version on this host, or upgrade the managers to %s"
            .formatted(address, SkepVersion.ofLevel(level), CURRENT, OLDEST, OLDEST));
  }

  /// Returns the managers among `nodes` that are too old to share a group with the node `selfId`.
  /// There are none if that node has been demoted, because it then has no part in their group.
  public static List<Node> olderManagers(Collection<Node> nodes, String selfId) {
    if (nodes.stream().anyMatch(it -> it.id().equals(selfId) && it.managerStatus().isEmpty())) {
      return List.of();
    }
    return nodes.stream()
        .filter(node -> !node.id().equals(selfId) && node.managerStatus().isPresent())
        .filter(node -> isTooOld(node.description().level()))
        .toList();
  }

  /// A manager's refusal to start among the `older` managers.
  ///
  /// @param isConfirmed whether a running manager has named them. Otherwise only this manager's own
  ///   log does, which may be stale
  public static String startRefusal(List<Node> older, boolean isConfirmed) {
    var needs = "skep %s needs %s or later on all managers".formatted(CURRENT, OLDEST);
    var step =
        "Nothing was changed, and containers keep running. Put the earlier skep back on this host, and upgrade all managers to %s first"
            .formatted(OLDEST);
    return isConfirmed
        ? "this manager does not start: %s, but %s. %s. Remove a manager that is lost for good from the group with `skep node demote`"
            .formatted(needs, versions(older, true), step)
        : "this manager does not start: %s, but %s, and no other manager reports an upgrade. %s. If the other managers are lost for good, run `skep swarm recover` with the earlier skep, and then upgrade"
            .formatted(needs, versions(older, false), step);
  }

  /// A new manager's refusal of the `older` managers, which have already stored it as `nodeId`.
  public static String groupRefusal(List<Node> older, String nodeId) {
    return "this host has not joined: its skep %s needs %s or later on all managers, but %s. On a manager, run `skep node demote %s` and `skep node rm --force %s`. Then upgrade all managers to %s, and join again"
        .formatted(CURRENT, OLDEST, versions(older, true), nodeId, nodeId, OLDEST);
  }

  private static String versions(List<Node> nodes, boolean isCurrent) {
    return nodes.stream()
        .map(node ->
            "%s %s %s"
                .formatted(
                    node.hostname().isEmpty() ? node.address() : node.name(),
                    isCurrent && node.status().state() == NodeState.READY ? "runs" : "last ran",
                    SkepVersion.of(node.description())))
        .sorted()
        .collect(joining(" and "));
  }

  private static Optional<String> ifTooOld(int level, String refusal) {
    return isTooOld(level) ? Optional.of(refusal) : Optional.empty();
  }
}
