package skep.cluster.agent;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.store.TaskReason;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;
import skep.spec.SharedNetwork;

/// Finds the container whose network namespace a task joins, see [SharedNetwork]. Pure.
final class NetworkOwner {
  private NetworkOwner() {}

  /// The id of the owner's container, while it runs and is to keep running.
  ///
  /// @param all tasks of the node, by id
  static Optional<String> container(Task task, Map<String, AssignedTask> all) {
    return task.networkOf()
        .map(all::get)
        .filter(owner -> !owner.isLeaving())
        .flatMap(owner -> owner.seen().container())
        .filter(container -> container.phase() == Phase.RUNNING)
        .map(TaskContainer::containerId);
  }

  /// Why the task's container can be neither created nor started now.
  static Optional<TaskReason> problem(AssignedTask task, Map<String, AssignedTask> all) {
    return task.assigned()
        .filter(assigned -> container(assigned, all).isEmpty())
        .flatMap(assigned -> SharedNetwork.owner(assigned.spec().containerSpec()))
        .map(owner ->
            TaskReason.of(CauseKind.DEPENDENCY, "waits for %s to start".formatted(owner), owner));
  }

  /// Whether `task` was told to wait for `owner`, whose container runs now.
  static boolean isAwaited(AssignedTask owner, AssignedTask task, Map<String, AssignedTask> all) {
    return task.seen().volumeProblem().cause().kind() == CauseKind.DEPENDENCY
        && task.assigned()
            .filter(assigned -> assigned.networkOf().equals(Optional.of(owner.id())))
            .flatMap(assigned -> container(assigned, all))
            .isPresent();
  }

  /// Whether another task has joined the network namespace of `owner`. It would lose its network in
  /// a restart of that container, and nothing would replace it.
  static boolean isShared(AssignedTask owner, Collection<AssignedTask> all) {
    return all.stream()
        .filter(other -> !other.isLeaving())
        .anyMatch(
            other -> other.assigned().flatMap(Task::networkOf).equals(Optional.of(owner.id())));
  }
}
