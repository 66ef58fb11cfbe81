package skep.data.volumes;

import java.util.List;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.Standby;
import skep.model.Volume.Home;
import skep.model.VolumeMove;

/// Why a task waits for its data, and the ways out. Clients rely on the first words: `volume` when
/// somebody has to act, `waiting for` when the wait ends by itself.
public final class VolumeTexts {
  private VolumeTexts() {}

  /// The home is not ready, or takes no tasks.
  public static String unavailable(String volume, Node node) {
    if (node.status().state() == NodeState.DOWN) {
      return "volume %s is on %s, which is down; if it is gone for good: `skep volume home %s NODE`"
          .formatted(volume, node.name(), volume);
    }
    var availability = node.spec().availability();
    return availability == Availability.ACTIVE
        ? "waiting for %s, which has volume %s, to reconnect".formatted(node.name(), volume)
        : "volume %s is on %s, which is %s; to run there: `skep node update --availability active %s`"
            .formatted(
                volume,
                node.name(),
                availability == Availability.DRAIN ? "drained" : "paused",
                node.name());
  }

  /// `reason` with another way out, if the data of `home` is lost and has a standby copy.
  public static String orPromotion(VolumeFacts volumes, String name, Home home, String reason) {
    var facts = new CopyFacts(volumes);
    return facts
        .standby(name, home)
        .flatMap(Standby::copy)
        .filter(copy -> copy.volumes().contains(name) && reason.startsWith("volume "))
        .filter(
            _ -> facts.isLost(home.nodeId()) || (!home.isInDoubt() && !facts.isIntact(name, home)))
        .map(
            copy ->
                "%s; to continue from the standby copy on %s: `skep volume promote %s`"
                    .formatted(reason.split("; ", 2)[0], copy.location().nodeName(), name))
        .orElse(reason);
  }

  /// A move holds the volume's tasks.
  public static String moving(VolumeMove move) {
    return "waiting for the %s of volume %s to %s"
        .formatted(move.cause().wire(), move.name(), move.target().nodeName());
  }

  static String removed(String volume, String node) {
    return "volume %s is on %s, which was removed; join that host again, or choose another node: `skep volume home %s NODE`"
        .formatted(volume, node, volume);
  }

  static String vanished(String volume, Node node) {
    return "volume %1$s is missing on its home %2$s; restore it and run `skep volume home %1$s %2$s`, or add --empty to start without data"
        .formatted(volume, node.name());
  }

  static String replaced(String volume, Node node) {
    return "volume %1$s on %2$s was replaced by an empty, older or other one; to use it as it is: `skep volume home %1$s %2$s`"
        .formatted(volume, node.name());
  }

  static String severalCopies(String volume, List<String> nodes) {
    return "volume %1$s is on several nodes (%2$s); compare them with `skep volume inspect %1$s`, then choose: `skep volume home %1$s NODE`"
        .formatted(volume, String.join(", ", nodes));
  }

  static String severalHomes(VolumeUser user, List<String> nodes) {
    return "volume %1$s has different data on %2$s; choose with a constraint or `skep volume home %1$s NODE --service %3$s`"
        .formatted(user.volume(), String.join(", ", nodes), user.service().name());
  }

  /// @param nodes see {@link VolumeFacts#awaitedNodes}
  static String awaited(String volume, List<Node> nodes) {
    var down = nodes.stream().filter(node -> node.status().state() == NodeState.DOWN).toList();
    return down.isEmpty()
        ? "waiting for %s to report on volume %s"
            .formatted(nodes.isEmpty() ? "its node" : names(nodes), volume)
        : "volume %1$s may have newer data on %2$s, not seen since the swarm was restored or recovered; remove lost nodes (`skep node rm`), or choose: `skep volume home %1$s NODE`"
            .formatted(volume, names(down));
  }

  static String silent(String volume, List<Node> nodes) {
    var described =
        nodes.stream()
            .map(node -> node.name() + (VolumeFacts.isReady(node) ? " (older skep)" : " (down)"))
            .sorted()
            .toList();
    return "volume %1$s may be on %2$s; wait until that node is back and upgraded, or choose: `skep volume home %1$s NODE`"
        .formatted(volume, String.join(", ", described));
  }

  static String differentHomes(VolumeGroup.Located one, VolumeGroup.Located other) {
    return "volume %1$s is on %2$s and volume %3$s on %4$s, but they are needed on one node; mount only one, or first move the other: `skep volume mv %3$s %2$s`"
        .formatted(
            one.user().volume(),
            one.home().nodeName(),
            other.user().volume(),
            other.home().nodeName());
  }

  static String excluded(String volume, Node node, VolumeUser user) {
    var unmet =
        user.constraints().stream()
            .filter(each -> !Constraint.allMet(List.of(each), node))
            .toList();
    return "volume %1$s is on %2$s, which the constraint %3$s of %4$s excludes; change the constraint, or first move the data: `skep volume mv %1$s NODE`"
        .formatted(volume, node.name(), String.join(", ", unmet), user.service().name());
  }

  static String names(List<Node> nodes) {
    return String.join(", ", nodes.stream().map(Node::name).sorted().toList());
  }
}
