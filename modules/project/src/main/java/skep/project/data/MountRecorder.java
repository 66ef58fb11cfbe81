package skep.project.data;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The labels that tell in each volume's {@link VolumeHistory} where a project mounts it.
public record MountRecorder(VolumeCensus swarm, String project) {

  /// For a project that is about to be removed. An origin that `up` has recorded stays.
  public List<LabelChange> beforeRemoval(ProjectName name) {
    return labels(name.origin(), false, List.of());
  }

  /// @param declined mounts whose data the user has left behind
  List<LabelChange> labels(String origin, List<DataMount> declined) {
    return labels(origin, true, declined);
  }

  private List<LabelChange> labels(
      String origin, boolean replacesOrigin, List<DataMount> declined) {
    var labels = new ArrayList<LabelChange>();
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
      labels.addAll(
          VolumeHistory.update(
              volume,
              VolumeHistory.PROJECT,
              project,
              VolumeHistory.ORIGIN,
              Optional.of(history.origin())
                  .filter(old ->
                      isOwn
                          && (!replacesOrigin
                              || (!old.isEmpty() && origin.equals(VolumeHistory.EXPLICIT))))
                  .orElse(origin),
              VolumeHistory.MOUNTS,
              VolumeHistory.text(mounts.toList())));
    }
    return labels;
  }
}
