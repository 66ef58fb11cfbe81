package skep.cluster.agent;

import java.time.Duration;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.model.Task;

/// An engine call that a task needs next.
public sealed interface EngineOperation {

  /// Pulls the task's image if it is absent or may be outdated.
  record Pull(Task task) implements EngineOperation {}

  record Create(Task task) implements EngineOperation {}

  record Start(String containerId) implements EngineOperation {}

  /// @param grace between the stop signal and SIGKILL
  record Stop(String containerId, Duration grace) implements EngineOperation {}

  /// @param holder the container that has the name, and gives it up first
  record Rename(String containerId, String name, Optional<TaskContainer> holder)
      implements EngineOperation {}

  record Remove(String containerId) implements EngineOperation {}

  /// Inspects a container that may have changed.
  record Inspect(String containerId) implements EngineOperation {}

  /// Searches for a container with the task's labels.
  record Find(String taskId) implements EngineOperation {}
}
