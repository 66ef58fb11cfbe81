package skep.cluster.engine;

import java.util.List;
import java.util.Optional;

/// Short-lived containers that resemble a task's, but are no tasks. They have its image,
/// environment, user and limits, and none of its networks, labels, volumes or privileges. Every
/// method blocks, and may throw {@link Engine.EngineException}.
public interface ScratchContainers {
  /// @param serviceId its newest container is the model if the task has none any more
  /// @param command replaces the image's entrypoint
  /// @param keptTargets the model's read-only bind mounts at these paths are mounted too
  record ScratchSpec(
      String taskId,
      String serviceId,
      List<String> command,
      List<ScratchMount> mounts,
      List<String> keptTargets) {}

  /// @param source a path on the host; absent: an empty volume, which goes with the container
  record ScratchMount(Optional<String> source, String target) {}

  /// @param output the last lines of stdout and stderr
  record ScratchExit(int code, String output) {}

  interface ScratchContainer extends AutoCloseable {
    /// Empty while it runs.
    Optional<ScratchExit> exit();

    /// Kills and removes it, also on an interrupted thread.
    @Override
    void close();
  }

  ScratchContainer start(ScratchSpec spec);

  /// Removes those that are not open in this process.
  void removeLeftovers();
}
