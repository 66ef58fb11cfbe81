package skep.core.volumes;

import java.util.List;
import skep.core.store.TaskReason;
import skep.health.CauseText;
import skep.health.DivergedText;
import skep.health.NodeHealth;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.TaskCause.CauseKind;
import skep.model.VolumeMove;
import skep.protocol.model.VolumeInfo.NewerCopy;

/// Says why a task waits for its data. Tasks store these texts, so a remedy in them could become
/// outdated. A text about lost or newer data therefore names the command that lists the current
/// remedies.
public final class VolumeTexts {
  private VolumeTexts() {}

  /// A wait that ends by itself.
  public static TaskReason pending(String text) {
    return TaskReason.of(CauseKind.DATA_PENDING, text);
  }

  /// A wait that ends only when somebody acts.
  private static TaskReason blocked(String volume, String text) {
    return TaskReason.of(CauseKind.VOLUME_BLOCKED, text, volume);
  }

  private static TaskReason needsChoice(String volume, String cause) {
    return blocked(
        volume,
        "%s; for the ways to continue, see `skep volume inspect --pretty %s`"
            .formatted(cause, volume));
  }

  /// The home is ready, but does not suit the task.
  public static TaskReason unsuitable(String volume, Node node, String why) {
    return blocked(
        volume,
        "volume %s is on %s, which cannot take the task (%s)".formatted(volume, node.name(), why));
  }

  /// The home is not ready, or takes no tasks.
  public static TaskReason unavailable(String volume, Node node) {
    if (node.status().state() == NodeState.DOWN) {
      var advice =
          NodeHealth.linkAdvice(node)
              .orElse(
                  "if it is gone for good, see `skep volume inspect --pretty %s`"
                      .formatted(volume));
      var state = node.isCutOff() ? "runs " + CauseText.BEHIND_LINK : "is down";
      return blocked(
          volume, "volume %s is on %s, which %s; %s".formatted(volume, node.name(), state, advice));
    }
    var availability = node.spec().availability();
    var ability = NodeAbility.of(node);
    var until = ability == NodeAbility.ABSENT ? ", to reconnect" : ": " + ability.reason();
    return availability == Availability.ACTIVE
        ? pending("waiting for %s, which has volume %s%s".formatted(node.name(), volume, until))
        : blocked(
            volume,
            "volume %s is on %s, which is %s; to run there: `skep node update --availability active %s`"
                .formatted(
                    volume,
                    node.name(),
                    availability == Availability.DRAIN ? "drained" : "paused",
                    node.name()));
  }

  /// A move holds the volume's tasks.
  public static TaskReason moving(VolumeMove move) {
    return pending(
        "waiting for the %s of volume %s to %s"
            .formatted(move.cause().wire(), move.name(), move.target().nodeName()));
  }

  static TaskReason removed(String volume, String node) {
    return needsChoice(volume, "volume %s is on %s, which was removed".formatted(volume, node));
  }

  static TaskReason vanished(String volume, Node node) {
    return needsChoice(
        volume, "volume %s is missing on its home %s".formatted(volume, node.name()));
  }

  static TaskReason replaced(String volume, Node node) {
    return needsChoice(
        volume,
        "volume %s on %s was replaced by an empty, older or other one"
            .formatted(volume, node.name()));
  }

  /// A copy is newer than the home.
  public static TaskReason wentBack(String volume, NewerCopy copy) {
    return needsChoice(volume, DivergedText.wentBack(volume, copy));
  }

  static TaskReason severalCopies(String volume, List<String> nodes) {
    return blocked(
        volume,
        "volume %1$s is on several nodes (%2$s); compare them with `skep volume inspect %1$s`, then choose: `skep volume home %1$s NODE`"
            .formatted(volume, String.join(", ", nodes)));
  }

  static TaskReason severalHomes(VolumeUser user, List<String> nodes) {
    return blocked(
        user.volume(),
        "volume %1$s has different data on %2$s; choose with a constraint or `skep volume home %1$s NODE --service %3$s`"
            .formatted(user.volume(), String.join(", ", nodes), user.service().name()));
  }

  /// @param nodes see {@link VolumeFacts#awaitedNodes}
  static TaskReason awaited(String volume, List<Node> nodes) {
    var down =
        nodes.stream()
            .filter(node -> node.status().state() == NodeState.DOWN && !node.isCutOff())
            .toList();
    return down.isEmpty()
        ? pending(
            "waiting for %s to report on volume %s"
                .formatted(nodes.isEmpty() ? "its node" : names(nodes), volume))
        : blocked(
            volume,
            "volume %1$s may have newer data on %2$s, not seen since the swarm was restored or recovered; remove lost nodes (`skep node rm`), or choose: `skep volume home %1$s NODE`"
                .formatted(volume, names(down)));
  }

  static TaskReason silent(String volume, List<Node> nodes) {
    var described = nodes.stream().map(node -> node.name() + " (down)").sorted().toList();
    return blocked(
        volume,
        "volume %1$s may be on %2$s; wait until that node is back, or choose: `skep volume home %1$s NODE`"
            .formatted(volume, String.join(", ", described)));
  }

  static TaskReason differentHomes(VolumeGroup.Located one, VolumeGroup.Located other) {
    var first = one.user().volume();
    var second = other.user().volume();
    var text =
        "volume %1$s is on %2$s and volume %3$s on %4$s, but they are needed on one node; mount only one, or first move the other: `skep volume mv %3$s %2$s`"
            .formatted(first, one.home().nodeName(), second, other.home().nodeName());
    return TaskReason.of(CauseKind.VOLUME_BLOCKED, text, first, second);
  }

  static TaskReason excluded(String volume, Node node, VolumeUser user) {
    var unmet =
        user.constraints().stream()
            .filter(each -> !Constraint.allMet(List.of(each), node))
            .toList();
    return blocked(
        volume,
        "volume %1$s is on %2$s, which the constraint %3$s of %4$s excludes; change the constraint, or first move the data: `skep volume mv %1$s NODE`"
            .formatted(volume, node.name(), String.join(", ", unmet), user.service().name()));
  }

  static String names(List<Node> nodes) {
    return String.join(", ", nodes.stream().map(Node::name).sorted().toList());
  }
}
