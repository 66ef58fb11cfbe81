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
  /// @param task the task that the container resembles; its mounts become read-only bind mounts
  /// @param files the contents of the task's secrets and configs, by version id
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

    /// Creates a command in the container, without starting the command.
    TaskStreams.ExecProcess exec(TaskStreams.ExecRequest request);

    /// Sends the container its stop signal, and does not wait for the exit.
    void stop();

    /// Kills and removes it, also on an interrupted thread.
    @Override
    void close();
  }

  /// Creates and starts a container. The node must already have the image.
  ScratchContainer start(ScratchSpec spec);

  /// Removes those that are not open in this process.
  void removeLeftovers();
}
