package skep.compose;

import java.util.List;
import java.util.OptionalInt;
import java.util.SortedMap;

/// What a project's containers mount beyond what their specs say. `skep up` completes the specs
/// from the caller's files and the images.
///
/// @param openPorts by service, the label of a route's port that the file leaves to the image. The
///   specs have 80 there
/// @param guardedPaths the sources of the bind mounts with `create_host_path: false`, also of
///   services that this run leaves out; absolute, or relative to the project
public record ComposeMounts(
    List<FileUse> files,
    List<VolumesFrom> volumesFrom,
    SortedMap<String, String> openPorts,
    List<String> guardedPaths) {
  public ComposeMounts {
    files = List.copyOf(files);
    volumesFrom = List.copyOf(volumesFrom);
    guardedPaths = List.copyOf(guardedPaths);
  }

  /// A service's use of a secret or config that has `file:`.
  ///
  /// @param service its name in the swarm
  /// @param source absolute path on the caller's machine
  /// @param target absolute path in the container
  /// @param uid as the Compose file has it; likewise `gid` and `mode`
  /// @param isStored false for what a swarm's secret or config cannot hold: an empty or large file,
  ///   or a directory. The specs lack it then
  public record FileUse(
      String service,
      boolean isSecret,
      String source,
      String target,
      OptionalInt uid,
      OptionalInt gid,
      OptionalInt mode,
      boolean isTemplate,
      boolean isStored) {}

  /// One item of `volumes_from`. The specs have the mounts that the Compose file gives `source`,
  /// and lack the `VOLUME`s of its image.
  ///
  /// @param service its name in the swarm; likewise `source`
  public record VolumesFrom(String service, String source, boolean isReadOnly) {}
}
