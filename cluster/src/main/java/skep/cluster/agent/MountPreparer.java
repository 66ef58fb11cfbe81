package skep.cluster.agent;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.model.ContainerSpec.Mount;
import skep.model.Task;

/// Provides the project files that a task mounts. No method blocks; futures complete on any thread.
public interface MountPreparer {
  /// Downloads what the task will need. Never fails: {@link #prepare} reports what is missing.
  default CompletableFuture<Void> prefetch(Task task, Consumer<String> progress) {
    return CompletableFuture.completedFuture(null);
  }

  /// Completes soon, with the reason why the task has to wait, if there is one. Long work continues
  /// in the background until a later call.
  ///
  /// @param isStarting false before the container is created. Files in a volume change only when it
  ///   starts, which is after its predecessor has stopped.
  default CompletableFuture<Optional<String>> prepare(Task task, boolean isStarting) {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /// Returns the bind mounts whose sources are directories on this node's own disks, or will be.
  default CompletableFuture<List<Mount>> localDirectories(List<Mount> binds) {
    return CompletableFuture.completedFuture(List.of());
  }

  /// The task with this node's paths of its shipped files.
  default Task localized(Task task) {
    return task;
  }
}
