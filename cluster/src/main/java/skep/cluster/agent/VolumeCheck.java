package skep.cluster.agent;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.store.TaskReason;
import skep.core.volumes.RoundRules;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.TaskCause.CauseKind;
import skep.model.Volume;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.protocol.model.VolumeClaim;

/// Compares what the leader expects of a volume with what the engine has. Pure.
///
/// @param copy empty if the engine has no volume of this name
record VolumeCheck(VolumeClaim claim, Optional<VolumeCopy> copy) {

  static VolumeCheck of(VolumeClaim claim, Map<String, VolumeCopy> copies) {
    return new VolumeCheck(claim, Optional.ofNullable(copies.get(claim.name())));
  }

  /// Returns the volumes, and flags each one that is older than a copy which its claim names.
  static SortedMap<String, VolumeCopy> compared(
      List<VolumeClaim> claims, SortedMap<String, VolumeCopy> copies) {
    var compared = new TreeMap<>(copies);
    for (var claim : claims) {
      compared.computeIfPresent(
          claim.name(), (_, own) -> RoundRules.isBehind(claim, own) ? own.asBehind() : own);
    }
    return compared;
  }

  /// Whether an administrator has moved, restored or chosen the data, which raises its generation.
  static boolean isChosen(VolumeClaim claim) {
    return claim.marker().generation() > 1;
  }

  static TaskReason unclaimed(String name) {
    return TaskReason.of(
        CauseKind.VOLUME_BLOCKED,
        "volume %1$s on this node was not made for its stack; an administrator allows it with `skep volume update --label-rm %2$s %1$s` and a restart of the service"
            .formatted(name, Volume.CLAIM_LABEL),
        name);
  }

  /// Whether the volume is the claimed data, or a later generation of it.
  boolean isMarked() {
    return marker()
        .filter(found -> found.id().equals(claim.marker().id()) && !isOlder(found))
        .isPresent();
  }

  /// An equal or higher generation is never overwritten: the log may have gone back.
  boolean needsMarker() {
    return claim.state() != HomeState.MARKED
        && copy.filter(found -> found.storage() != Storage.SHARED).isPresent()
        && marker().map(this::isOlder).orElse(true);
  }

  /// Why no container may use the volume.
  Optional<TaskReason> problem() {
    if (copy.isEmpty()) {
      return claim.state() == HomeState.NEW ? Optional.empty() : problem("is missing on this node");
    }
    if (isMarked()
        && claim.waitsIfBehind()
        && copy.get().isBehind()
        && !copy.get().rounds().isEmpty()) {
      return problem("on this node went back in time");
    }
    if (claim.state() != HomeState.MARKED || isMarked()) {
      return Optional.empty();
    }
    return problem(
        marker().filter(this::isOlder).isPresent()
            ? "on this node is an older copy"
            : "on this node was replaced by another of the same name");
  }

  private Optional<TaskReason> problem(String what) {
    var text = "volume %1$s %2$s; see `skep volume inspect %1$s`".formatted(claim.name(), what);
    return Optional.of(TaskReason.of(CauseKind.VOLUME_BLOCKED, text, claim.name()));
  }

  private Optional<Marker> marker() {
    return copy.flatMap(VolumeCopy::marker);
  }

  private boolean isOlder(Marker found) {
    return found.generation() < claim.marker().generation();
  }
}
