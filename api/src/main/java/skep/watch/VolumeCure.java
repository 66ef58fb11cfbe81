package skep.watch;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.model.BackupInfo;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.VolumeInfo;
import skep.view.ServiceHealth;
import skep.view.StandbyText;

/// The way to continue with a volume whose data is out of reach that loses the least data.
///
/// @param text what to do and what that loses, as an imperative
record VolumeCure(String text, String command) {

  /// Returns the cure of the first volume that has one.
  static Optional<VolumeCure> first(
      List<VolumeInfo> lost, List<ServiceHealth> services, Collection<Node> nodes, Instant now) {
    return lost.stream()
        .filter(volume -> !volume.services().isEmpty())
        .filter(volume -> StandbyText.runningMove(volume).isEmpty())
        .flatMap(volume -> of(volume, services, nodes, now).stream())
        .findFirst();
  }

  /// The advice for a dead host that has members of clusters.
  static String replacement(Node node) {
    return "If it is lost for good, `skep bootstrap replace %s USER@HOST` starts its cluster members empty on a new host"
        .formatted(node.name());
  }

  private static Optional<VolumeCure> of(
      VolumeInfo volume, List<ServiceHealth> services, Collection<Node> nodes, Instant now) {
    var able = nodes.stream().filter(it -> NodeAbility.of(it).takesWork()).map(Node::id).toList();
    var standby = volume.standby().filter(copy -> able.contains(copy.nodeId()));
    if (standby.isPresent()
        && StandbyText.isPromotable(volume)
        && StandbyText.newerBackup(volume).isEmpty()) {
      var text =
          "promote the standby copy on %s, which is %s old. Later writes are lost"
              .formatted(
                  standby.get().node(), StandbyText.age(standby.get().asOf().orElseThrow(), now));
      return Optional.of(new VolumeCure(text, StandbyText.promoteCommand(volume)));
    }
    var backup = StandbyText.restorable(volume);
    var target = backup.flatMap(last -> StandbyText.restoreNode(volume, last, services, nodes));
    if (target.isEmpty()) {
      return Optional.empty();
    }
    var text =
        "restore the last backup, which is %s old%s. Later writes are lost"
            .formatted(
                StandbyText.age(backup.get().takenAt().orElseThrow(), now),
                volume.backup().flatMap(BackupInfo::doubt).isPresent() ? " and may lack data" : "");
    return Optional.of(
        new VolumeCure(
            text, StandbyText.restoreCommand(volume, backup.get(), target.get().name())));
  }
}
