package skep.project.data;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.Failures;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.ProjectContext;

/// Writes into each volume's {@link VolumeHistory} where a project mounts it.
public record MountRecorder(ProjectContext context, VolumeCensus swarm, String project) {

  /// For a project that is about to be removed. An origin that `up` has recorded stays.
  public void beforeRemoval(ProjectName name) {
    orWarn(context, () -> record(name.origin(), false, List.of()));
  }

  /// @param declined mounts whose data the user has left behind
  void record(String origin, List<DataMount> declined) {
    record(origin, true, declined);
  }

  private void record(String origin, boolean replacesOrigin, List<DataMount> declined) {
    var current =
        swarm.servicesOf(project).stream().flatMap(each -> DataMount.of(each).stream()).toList();
    for (var volume : swarm.volumes()) {
      var history = VolumeHistory.of(volume);
      boolean isOwn = history.project().equals(project);
      var own = current.stream().filter(mount -> mount.mounts(volume.name())).toList();
      // A volume that projects share stays with the first.
      boolean isFree =
          !own.isEmpty()
              && VolumeCensus.isLocal(volume)
              && history.keptAs().isEmpty()
              && !swarm.isMountedOutside(project, own.getFirst());
      if (!isOwn && !isFree) {
        continue;
      }
      var earlier =
          history.mounts().stream()
              .filter(_ -> isOwn && own.isEmpty())
              .filter(old -> current.stream().noneMatch(old::hasPlaceOf))
              .filter(old -> declined.stream().noneMatch(each -> each.overlaps(old.source())));
      var mounts = Stream.concat(own.stream(), earlier).filter(_ -> VolumeCensus.isLocal(volume));
      VolumeHistory.store(
          context,
          volume,
          VolumeHistory.PROJECT,
          project,
          VolumeHistory.ORIGIN,
          Optional.of(history.origin())
              .filter(
                  old ->
                      isOwn
                          && (!replacesOrigin
                              || (!old.isEmpty() && origin.equals(VolumeHistory.EXPLICIT))))
              .orElse(origin),
          VolumeHistory.MOUNTS,
          VolumeHistory.text(mounts.toList()));
    }
  }

  /// A failure to record must not hide what the command has done.
  static void orWarn(ProjectContext context, Runnable recording) {
    try {
      recording.run();
    } catch (ApiException | UnreachableException e) {
      context.warn(
          "warning: cannot record where the volumes are mounted, so a later rename may go unnoticed: "
              + Failures.message(e));
    }
  }
}
