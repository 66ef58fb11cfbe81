package skep.cluster.agent;

import java.util.Collection;
import java.util.Optional;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.TaskContainer.Phase;
import skep.model.ComposeLabels;
import skep.model.ManualState.ManualPhase;
import skep.model.Task;
import skep.model.Task.TaskState;

/// The steps for the container of a task that has run in place and has ended. As under Compose, a
/// replica has one container: an earlier one would keep its volumes and its image in use. Until it
/// is replaced, the container is the user's, who may start it. Pure.
final class EndedSteps {
  private EndedSteps() {}

  /// Empty if [AgentReconciler] decides.
  ///
  /// @param all tasks of the node
  static Optional<TaskStep> next(AssignedTask own, Collection<AssignedTask> all) {
    var task = own.assigned().orElseThrow();
    var seen = own.seen();
    if (!isLeft(own)
        || task.desiredState() == TaskState.REMOVE
        || seen.running().isPresent()
        || !seen.isEngineReachable()) {
      return Optional.empty();
    }
    var container = seen.container().orElseThrow();
    var successors = all.stream().filter(other -> replaces(other, task));
    if (container.phase() == Phase.RUNNING) {
      return seen.status().state() != TaskState.SHUTDOWN
              && seen.status().state() != TaskState.ORPHANED
              && successors.findAny().isEmpty()
          ? Optional.of(TaskStep.WAIT)
          : Optional.empty();
    }
    return successors.anyMatch(other -> hasTakenOver(other, own))
        ? Optional.of(TaskStep.run(new EngineOperation.Remove(container.containerId())))
        : Optional.empty();
  }

  /// Whether the task has run in place, has ended, and still has its container.
  static boolean isLeft(AssignedTask task) {
    return task.seen().status().state().isTerminal()
        && task.seen().container().isPresent()
        && task.assigned().filter(it -> it.rules().keepsContainer()).isPresent();
  }

  /// An older task replaces a newer one that has failed in an update.
  private static boolean replaces(AssignedTask other, Task ended) {
    return other
        .assigned()
        .filter(it -> it.serviceId().equals(ended.serviceId()) && it.slot() == ended.slot())
        .filter(it -> it.createdAt().isAfter(ended.createdAt()) || !other.isLeaving())
        .isPresent();
  }

  /// A successor that waits for its start leaves the name and the log to its predecessor.
  private static boolean hasTakenOver(AssignedTask successor, AssignedTask ended) {
    var seen = successor.seen();
    boolean isCreated = ComposeLabels.isCreated(successor.assigned().orElseThrow().serviceLabels());
    return seen.status().isIn(ManualPhase.STOPPED)
        || (seen.container().isPresent()
            && (seen.status().state().compareTo(TaskState.STARTING) >= 0
                || (isCreated && !ended.isNamed())));
  }
}
