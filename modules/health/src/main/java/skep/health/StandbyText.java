package skep.health;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.BackupResult;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.NodeAbility;
import skep.model.RetiredCopy;
import skep.model.VolumeMove;
import skep.protocol.model.BackupInfo;
import skep.protocol.model.StandbyInfo;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopyInfo;
import skep.protocol.model.VolumeInfo.CopyRole;
import skep.protocol.model.VolumeInfo.VolumeState;
import skep.text.GoDuration;

/// Descriptions of standby copies and moves, the same in every interface.
public final class StandbyText {
  private StandbyText() {}

  /// For a column: `n5, 2m old`; in capitals if it needs attention; empty without a standby.
  public static String brief(VolumeInfo volume, Instant now) {
    return volume
        .standby()
        .map(standby -> {
          var parts = new ArrayList<>(List.of(standby.node()));
          parts.add(standby.asOf().map(at -> age(at, now) + " old").orElse("no copy yet"));
          if (!standby.error().isEmpty()) {
            parts.add("FAILING");
          } else if (standby.isLate(now)) {
            parts.add("LATE");
          }
          parts.removeIf(String::isEmpty);
          return String.join(", ", parts);
        })
        .orElse("");
  }

  /// `n5, 2m old; every 5m0s, pause at most 5s; together with wal`
  public static String full(VolumeInfo volume, Instant now) {
    return volume
        .standby()
        .map(standby -> {
          var others =
              standby.volumes().stream().filter(name -> !name.equals(volume.name())).toList();
          return "%s; every %s, pause at most %s%s"
              .formatted(
                  brief(volume, now),
                  GoDuration.format(standby.interval()),
                  GoDuration.format(standby.maxPause()),
                  others.isEmpty() ? "" : "; together with " + String.join(", ", others));
        })
        .orElse("");
  }

  /// Whether the volume stands for those that are copied with it, so that they are named once.
  public static boolean isFirstOfGroup(VolumeInfo volume) {
    return volume
        .standby()
        .filter(standby -> standby.volumes().indexOf(volume.name()) <= 0)
        .isPresent();
  }

  /// Why the copy is not as new as it should be.
  public static Optional<String> trouble(VolumeInfo volume, Instant now) {
    return volume
        .standby()
        .filter(standby -> !standby.error().isEmpty() || standby.isLate(now))
        .map(standby -> {
          var names = String.join(", ", standby.volumes());
          var state =
              standby
                  .asOf()
                  .map(at ->
                      "the standby copy of volume %s on %s is %s old"
                          .formatted(names, standby.node(), age(at, now)))
                  .orElse("volume %s has no standby copy yet".formatted(names));
          return state + cause(standby);
        });
  }

  private static String cause(StandbyInfo standby) {
    if (!standby.error().isEmpty()) {
      return ": " + standby.error();
    }
    return standby.node().isEmpty() || standby.nodeState().equals(CopyInfo.READY)
        ? ", and is due every " + GoDuration.format(standby.interval())
        : ": %s is %s".formatted(standby.node(), standby.nodeState());
  }

  /// Whether the data at the home is lost or out of reach, and a standby copy can take its place.
  public static boolean isPromotable(VolumeInfo volume) {
    return needsOlderData(volume)
        && volume.standby().flatMap(StandbyInfo::asOf).isPresent()
        && runningMove(volume).isEmpty();
  }

  /// A member of a cluster gets the current data from the other members.
  private static boolean needsOlderData(VolumeInfo volume) {
    return isLost(volume) && volume.cluster().isEmpty();
  }

  /// Whether a home runs behind a broken link, and none is lost.
  public static boolean isCutOff(VolumeInfo volume) {
    return !isLost(volume)
        && volume.copies(CopyRole.HOME).stream()
            .anyMatch(home -> home.nodeState().equals(CopyInfo.CUT_OFF));
  }

  /// Whether the data at the home is gone or out of reach.
  public static boolean isLost(VolumeInfo volume) {
    return volume.state() == VolumeState.MISSING
        || volume.copies(CopyRole.HOME).stream()
            .anyMatch(home -> List.of("down", CopyInfo.REMOVED).contains(home.nodeState()));
  }

  /// The last snapshot of a lost volume's files, if a node can read it.
  public static Optional<BackupResult> restorable(VolumeInfo volume) {
    return volume
        .backup()
        .flatMap(BackupInfo::last)
        .filter(last -> needsOlderData(volume))
        .filter(last -> last.isRestorableWith(volume.backup().flatMap(BackupInfo::plan)))
        .filter(last ->
            !last.isOnNode()
                || volume.copies().stream()
                    .anyMatch(copy ->
                        copy.node().equals(last.node())
                            && copy.nodeState().equals(CopyInfo.READY)));
  }

  /// The last snapshot of a lost volume's files that a node can read, unless the standby copy is at
  /// least as new.
  public static Optional<BackupResult> newerBackup(VolumeInfo volume) {
    var copied = volume.standby().flatMap(StandbyInfo::asOf).orElse(Instant.MIN);
    return restorable(volume).filter(last -> last.takenAt().filter(copied::isBefore).isPresent());
  }

  /// Returns the nodes that could run the volume's services now.
  static Stream<Node> suitableNodes(
      VolumeInfo volume, List<ServiceHealth> services, Collection<Node> nodes) {
    var constraints =
        services.stream()
            .filter(row -> volume.services().contains(row.name()))
            .flatMap(row -> row.service().spec().taskTemplate().placement().constraints().stream())
            .toList();
    return nodes.stream()
        .filter(node -> NodeAbility.of(node).takesWork() && Constraint.allMet(constraints, node))
        .filter(node -> node.spec().availability() == Availability.ACTIVE);
  }

  /// Returns the node on which to restore `last`. It must be able to read the backup and to run the
  /// volume's services, or the leader refuses. The node of the standby copy is best, and then the
  /// home.
  public static Optional<Node> restoreNode(
      VolumeInfo volume, BackupResult last, List<ServiceHealth> services, Collection<Node> nodes) {
    var homes = volume.copies(CopyRole.HOME).stream().map(CopyInfo::node).toList();
    var standby = volume.standby().map(StandbyInfo::node).orElse("");
    return suitableNodes(volume, services, nodes)
        .filter(node -> !last.isOnNode() || node.name().equals(last.node()))
        .min(
            Comparator.comparing((Node node) -> !node.name().equals(standby))
                .thenComparing(node -> !homes.contains(node.name()))
                .thenComparing(node -> NodeAbility.of(node) == NodeAbility.DISK_FULL)
                .thenComparing(Node::name, NaturalOrder.ORDER));
  }

  /// Returns the remedy that promotes the standby copy, if the volume's data is lost.
  public static Optional<String> offer(VolumeInfo volume, Instant now) {
    return new VolumeRemedies(volume, now).promotion().map(Remedy::text);
  }

  public static String promoteCommand(VolumeInfo volume) {
    return "skep volume promote " + volume.name();
  }

  public static Optional<VolumeMove> runningMove(VolumeInfo volume) {
    return volume.move().filter(move -> !move.phase().isOver());
  }

  /// What a move is doing, or how it has ended.
  public static String phase(VolumeMove move) {
    var target = move.target().nodeName();
    return switch (move.phase()) {
      case COPYING ->
          move.round() == 0
              ? "bringing the images to " + target
              : "copying to %s while the services run (round %d)".formatted(target, move.round());
      case WAITING -> "waiting for running jobs and for the nodes";
      case STOPPING -> "stopping the services";
      case FINISHING -> "copying the rest to " + target;
      case INSTALLING, SWITCHING -> "installing the data on " + target;
      case REVERTING -> "going back: " + move.error();
      case DONE -> "done";
      case FAILED -> "failed: " + move.error();
    };
  }

  /// `move from n1 to n2, 3m ago: done`
  public static String move(VolumeMove move, Instant now) {
    return "%s%s to %s, %s%s ago: %s"
        .formatted(
            move.cause().wire(),
            move.sourceName().isEmpty() ? "" : " from " + move.sourceName(),
            move.target().nodeName(),
            move.phase().isOver() ? "" : "begun ",
            age(move.phase().isOver() ? move.since() : move.createdAt(), now),
            phase(move));
  }

  /// `n2: set aside 3m ago, kept as aside-1234`
  public static String replaced(RetiredCopy copy, Instant now) {
    return "%s: %sset aside %s ago, kept as %s"
        .formatted(
            copy.nodeName(),
            copy.divergedAt().isPresent() ? "diverged, " : "",
            age(copy.updatedAt(), now),
            copy.id());
  }

  public static String age(Instant at, Instant now) {
    var age = Duration.between(at, now);
    return age.toSeconds() < 1 ? "0s" : QuorumText.age(age);
  }
}
