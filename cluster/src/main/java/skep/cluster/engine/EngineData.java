package skep.cluster.engine;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/// Where an engine keeps the files of its volumes, and which containers use them. Every method
/// blocks, and may throw {@link Engine.EngineException}.
public interface EngineData {
  /// @param firstUserId host id of a container's root; more than 0 with `userns-remap`
  record DataRoot(Path path, int firstUserId) {}

  /// @param data the directory that containers see
  /// @param own the engine's directory for this volume, which containers do not see
  /// @param isBound whether `data` is a host directory outside the engine
  record VolumePlace(
      String name, Path data, Path own, boolean isBound, SortedMap<String, String> labels) {}

  /// A running container, of any owner.
  record RunningUser(String id, String name, int pid, boolean isWriter) {}

  DataRoot root();

  /// Empty if there is no such volume. Refused if its files are not in a local directory.
  Optional<VolumePlace> locate(String volume);

  /// The running containers that mount one of the volumes, or a path inside it.
  List<RunningUser> users(List<VolumePlace> volumes);

  /// The directory in the cgroup file system that freezes all processes of a container.
  Path freezer(RunningUser container);

  /// Notes a freeze, so that the health checks that it fails do not count, and so that new commands
  /// wait for its end. Replaces the last note.
  void noteFreeze(RunningUser container, Instant start, Duration length);

  /// Durably removes the marker of a volume.
  void unmark(String volume);

  /// Creates a local volume with these options, unless one has the name.
  void create(String volume, SortedMap<String, String> options);
}
