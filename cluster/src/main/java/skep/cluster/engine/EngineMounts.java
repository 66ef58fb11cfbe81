package skep.cluster.engine;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.model.ContainerSpec.Mount;
import skep.model.Task;
import skep.protocol.MountSources.HostPath;

/// The files behind an engine's mounts. Every method blocks, and fails with {@link
/// Engine.EngineException}.
public interface EngineMounts {

  /// The directory with a volume's data; empty if there is no such volume.
  Optional<Path> directory(String volume);

  /// Creates the volume of one of the task's mounts unless it exists, and returns its directory.
  /// The task's image is present.
  Path createVolume(Task task, Mount mount);

  /// Whether a part of a volume becomes a bind mount, see {@link skep.core.volumes.SubpathBinds}.
  boolean bindsSubpaths();

  /// Host id of a container's root.
  int firstUserId();

  /// The sources of the bind mounts of this swarm's containers, in any state.
  Set<String> bindSources();

  /// A directory for files that must not reach a disk. It need not exist.
  Path memoryDirectory();

  /// The image's `USER`; empty if the image is absent.
  Optional<String> imageUser(String image);

  /// The `/etc/passwd` of an image that is present; empty if it has none.
  String accounts(String image);

  HostPath inspect(String hostPath);

  /// Fails with {@link #missing} unless the engine's host has the path. It creates nothing.
  void requirePath(String hostPath);

  /// The error begins with Docker's words, by which the leader knows the cause.
  static Engine.EngineException missing(String hostPath, String node) {
    return Engine.EngineException.refused(
        "bind source path does not exist: %s on node %s; mount its disk, or create it there"
            .formatted(hostPath, node));
  }

  /// The paths that an image declares as `VOLUME`; empty if the image is absent.
  Optional<List<String>> declaredVolumes(String image);

  /// The TCP ports that an image declares with `EXPOSE`, ascending; none if the image is absent.
  List<Integer> exposedPorts(String image);
}
