package skep.core.volumes;

import java.util.Comparator;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.SharedNetwork;

/// Finds the task whose network namespace another task joins, see [SharedNetwork].
public final class NetworkOwners {
  private NetworkOwners() {}

  /// The owner's newest task that has a node and is to run now. Of several replicas, the first.
  public static Optional<Task> current(ClusterState state, Task task) {
    return SharedNetwork.owner(task.spec().containerSpec()).map(state.serviceIds()::get).stream()
        .flatMap(id -> state.tasksOfService(id).values().stream())
        .filter(owner -> owner.isLive() && owner.desiredState() == TaskState.RUNNING)
        .filter(owner -> owner.nodeId().isPresent())
        .max(
            Comparator.comparingInt((Task owner) -> -owner.slot())
                .thenComparing(Task::createdAt)
                .thenComparing(Task::id));
  }

  /// Whether the task was assigned to a namespace that has ended or was replaced.
  public static boolean hasLostOwner(ClusterState state, Task task) {
    return task.networkOf().isPresent()
        && !current(state, task).map(Task::id).equals(task.networkOf());
  }
}
