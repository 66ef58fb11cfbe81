package skep.cluster.engine;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;

/// Short-lived containers that resemble a task's, but are no tasks. They have its image,
/// environment, user and limits, and none of its networks, labels, volumes or privileges. Every
/// method blocks, and may throw {@link Engine.EngineException}.
public interface ScratchContainers {
  /// @param task its mounts are bound read-only
  /// @param files the data of its secrets and configs, by version id
  /// @param command replaces the entrypoint; empty: the task's own command runs
  record ScratchSpec(
      Task task,
      SortedMap<String, FileSpec> files,
      List<String> command,
      List<ScratchMount> mounts) {}

  /// @param source a path on the host; absent: an empty volume, which goes with the container
  /// @param isNew whether the source is first filled from the image, as a new volume is
  record ScratchMount(Optional<String> source, String target, boolean isNew) {}

  /// @param output the last lines of stdout and stderr
  record ScratchExit(int code, String output) {}

  interface ScratchContainer extends AutoCloseable {
    /// Empty while it runs.
    Optional<ScratchExit> exit();

    /// A command in it, which has not started yet.
    TaskStreams.ExecProcess exec(TaskStreams.ExecRequest request);

    /// Sends its stop signal, and does not wait.
    void stop();

    /// Kills and removes it, also on an interrupted thread.
    @Override
    void close();
  }

  /// The node must have the image.
  ScratchContainer start(ScratchSpec spec);

  /// Removes those that are not open in this process.
  void removeLeftovers();
}
