package skep.core.volumes;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.Mount;
import skep.model.ImplicitVolumes;
import skep.model.Service;
import skep.model.Volume.Storage;
import skep.spec.DataMounts;

/// Tells a task's node which data without a named volume it must report before it creates the
/// container. [ReportedData] is the leader's side.
public enum DataOrder {
  /// The node reports the image's `VOLUME`s and the anonymous volumes.
  VOLUMES,
  /// The node also reports the writable bind mounts of local directories.
  VOLUMES_AND_BINDS;

  /// Returns the order for the service's tasks. Several replicas keep their bind mounts, because
  /// each may already have its own directory.
  public static Optional<DataOrder> of(Service service) {
    return service.keepsData()
        ? Optional.of(service.spec().mode().replicas() <= 1 ? VOLUMES_AND_BINDS : VOLUMES)
        : Optional.empty();
  }

  /// Returns the bind mounts to report if their sources turn out to be local directories.
  public List<Mount> binds(ContainerSpec container) {
    return container.mounts().stream()
        .filter(mount -> this == VOLUMES_AND_BINDS && ImplicitVolumes.isPlainBind(mount))
        .filter(mount -> !DataMounts.belongsToSystem(ImplicitVolumes.normalized(mount.source())))
        .filter(mount -> !mount.source().contains("{{"))
        .toList();
  }

  /// Returns the paths in the container that the node has to report. An anonymous volume with a
  /// driver or with the label `skep.scratch` is left as it is.
  ///
  /// @param declared the image's `VOLUME`s
  /// @param directories those of the [#binds] whose sources are local directories
  public static List<String> paths(
      ContainerSpec container, Collection<String> declared, List<Mount> directories) {
    var paths = new TreeSet<String>();
    declared.forEach(path -> paths.add(ImplicitVolumes.normalized(path)));
    for (var mount : container.mounts()) {
      var path = ImplicitVolumes.normalized(mount.target());
      var volume = DataMounts.spec(mount);
      boolean isLocal = !volume.hasDriverConfig() && volume.storage() == Storage.LOCAL;
      if (directories.contains(mount) || (ImplicitVolumes.isAnonymous(mount) && isLocal)) {
        paths.add(path);
      } else {
        paths.remove(path);
      }
    }
    return paths.stream().filter(path -> !path.contains("{{") && !path.equals("/")).toList();
  }
}
