package skep.core.volumes;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.model.BackupRetention;
import skep.model.BackupRetention.BackedUpVolume;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupRun;
import skep.text.ByteSize;

/// Stops retention when backups of lost data would age out those of the good data. A hold lasts
/// until a user ends it: on the second night, the wrong data looks like that of the night before.
public final class RetentionGuard {
  private RetentionGuard() {}

  /// What the next scheduled backup is compared with. An earlier version has only noted a size.
  public static Optional<BackupRetention> previous(VolumeBackup backup) {
    return backup
        .retention()
        .or(() ->
            backup
                .lastPlanned()
                .map(last ->
                    new BackupRetention(
                        last.snapshot(), last.sizeBytes(), new TreeMap<>(), "", List.of())));
  }

  /// Returns [#previous] as the node receives it. The hold is included only if restores have to
  /// respect it. Other volumes that are dumped or read live are left out, so that the node does not
  /// report them as missing from the snapshot.
  public static Optional<BackupRetention> forOrder(VolumeFacts facts, VolumeBackup backup) {
    return previous(backup).map(it -> forOrder(new ProjectPlans(facts), backup, it));
  }

  private static BackupRetention forOrder(
      ProjectPlans plans, VolumeBackup backup, BackupRetention old) {
    var volumes = new TreeMap<>(old.volumes());
    boolean hasLeft = volumes.keySet().removeIf(it -> !it.equals(backup.id()) && plans.isApart(it));
    var hold = old.isHeldUnder(backup.plan()) ? old.hold() : "";
    long bytes = hasLeft ? 0 : old.sizeBytes();
    return new BackupRetention(old.snapshot(), bytes, volumes, hold, old.removed());
  }

  /// The last good snapshot, if the one that `run` is about to make of `next` may lack data.
  public static Optional<String> lastGood(
      BackupRun run, BackupRetention previous, BackupRetention next) {
    if (previous.isHeld()) {
      return run.isPlanned() ? previous.lastGood() : Optional.empty();
    }
    boolean isStopping =
        run.hasSchedule() && !run.plan().keep().isEmpty() && change(previous, next).isPresent();
    return isStopping ? Optional.of(previous.snapshot()) : Optional.empty();
  }

  /// Why `next` must not displace `previous`; empty if it may.
  public static Optional<String> objection(BackupRetention previous, BackupRetention next) {
    return change(previous, next).map(change -> since(change, previous));
  }

  private static Optional<String> change(BackupRetention previous, BackupRetention next) {
    for (var entry : previous.volumes().entrySet()) {
      var name = entry.getKey();
      var before = entry.getValue();
      var now = next.volumes().get(name);
      if (now == null) {
        return Optional.of("volume %s has left the backup".formatted(name));
      }
      if (!before.markerId().isEmpty() && !before.markerId().equals(now.markerId())) {
        return Optional.of("volume %s has got other data".formatted(name));
      }
      var what = name.equals(VolumeBackup.OF_SWARM) ? "the state" : "volume " + name;
      var shrinkage = shrinkage(what, before.diskBytes(), now.diskBytes());
      if (shrinkage.isPresent()) {
        return shrinkage;
      }
    }
    return shrinkage("the data", previous.sizeBytes(), next.sizeBytes());
  }

  private static Optional<String> shrinkage(String what, long before, long now) {
    return before > 0 && now <= before / 2
        ? Optional.of(
            "%s has shrunk from %s to %s"
                .formatted(what, ByteSize.format(before), ByteSize.format(now)))
        : Optional.empty();
  }

  private static String since(String change, BackupRetention previous) {
    return change + BackupRetention.SINCE + previous.snapshot();
  }

  /// With the report of a scheduled backup. The first hold stays: it names the last good snapshot.
  static VolumeBackup reported(VolumeBackup backup, BackupRetention report) {
    var held = backup.retention().filter(BackupRetention::isHeld);
    return backup.withRetention(
        Optional.of(held.map(it -> report.withHold(it.hold())).orElse(report)));
  }

  /// Resets the baseline after a change of the plan's method, because the new snapshots have other
  /// sizes and volumes. A hold is kept, and so is the marker that identifies the volume's data.
  static VolumeBackup withNewBaseline(VolumeBackup backup) {
    return previous(backup)
        .map(old -> {
          var own = new TreeMap<>(old.volumes());
          own.keySet().retainAll(List.of(backup.id()));
          own.replaceAll((_, volume) -> new BackedUpVolume(volume.markerId(), 0));
          return backup.withRetention(
              Optional.of(new BackupRetention(old.snapshot(), 0, own, old.hold(), old.removed())));
        })
        .orElse(backup);
  }

  /// The retention of a plan after a user has given up a volume's data; empty if that does not
  /// concern it. The new data is not compared with the old, so one resumption is enough.
  ///
  /// @param event completes "volume NAME"
  public static Optional<BackupRetention> afterLoss(
      VolumeBackup backup, String volume, String event) {
    boolean isContained =
        backup.lastPlanned().filter(last -> last.volumes().contains(volume)).isPresent()
            || backup
                .retention()
                .filter(it -> it.volumes().containsKey(volume) || backup.id().equals(volume))
                .isPresent();
    return previous(backup)
        .filter(_ -> isContained)
        .map(previous -> {
          var others = new TreeMap<>(previous.volumes());
          others.remove(volume);
          var hold =
              previous.isHeld()
                  ? previous.hold()
                  : since("volume " + volume + " " + event, previous);
          return new BackupRetention(previous.snapshot(), 0, others, hold, previous.removed());
        });
  }
}
