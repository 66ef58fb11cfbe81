package skep.cluster.agent;

import java.util.Optional;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.TaskOrders;
import skep.model.ComposeLabels;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// The steps that make a project's containers look to the Engine's other clients as if Docker
/// Compose had made them. They come before those of [AgentReconciler], and are as pure and
/// level-triggered.
final class ComposeSteps {
  private ComposeSteps() {}

  /// What is known about the name that a task's container should have.
  ///
  /// @param holder a container of the same stack that has it, and needs it no more
  /// @param refused the name, if the engine has last refused it
  /// @param isRetryDue whether the name may have become free since
  record NameFacts(Optional<TaskContainer> holder, Optional<String> refused, boolean isRetryDue) {}

  /// The name that the task's container should take now. One that waits for its start leaves it to
  /// its predecessor, whose log people may want to read.
  static Optional<String> wantedName(Task task, TaskOrders orders) {
    boolean isDue =
        task.desiredState() != TaskState.READY || ComposeLabels.isCreated(task.serviceLabels());
    return isDue && !AgentReconciler.wantsStop(task) ? orders.containerName() : Optional.empty();
  }

  /// Empty if [AgentReconciler] decides.
  ///
  /// @param goesWithService whether the container is removed as soon as its service is gone
  static Optional<TaskStep> next(
      Task task, TaskOrders orders, Observation seen, NameFacts name, boolean goesWithService) {
    var status = seen.status();
    if (seen.container().isEmpty()
        || seen.running().isPresent()
        || !seen.isEngineReachable()
        || status.state().isTerminal()) {
      return Optional.empty();
    }
    var container = seen.container().get();
    if (AgentReconciler.wantsStop(task)) {
      // `down` returns when the tasks have ended, and `docker volume rm` may follow at once.
      boolean isServiceGone =
          task.desiredState() == TaskState.REMOVE && task.serviceLabels().isEmpty();
      return goesWithService && isServiceGone && container.phase() != Phase.RUNNING
          ? Optional.of(TaskStep.run(new EngineOperation.Remove(container.containerId())))
          : Optional.empty();
    }
    var wanted = wantedName(task, orders);
    if (wanted.isPresent()
        && !wanted.equals(container.name())
        && (!wanted.equals(name.refused()) || name.isRetryDue())) {
      return Optional.of(
          TaskStep.run(
              new EngineOperation.Rename(container.containerId(), wanted.get(), name.holder())));
    }
    if (container.phase() == Phase.EXITED && status.state() != TaskState.READY) {
      return Optional.empty();
    }
    var current = described(status, task, orders, container, name.refused());
    return current.equals(status) ? Optional.empty() : Optional.of(TaskStep.report(current));
  }

  /// `status` with the container's names, and in place with its image. That of a created task also
  /// tells whether somebody has started the container, because its address must be known then.
  static TaskStatus described(
      TaskStatus status,
      Task task,
      TaskOrders orders,
      TaskContainer container,
      Optional<String> refused) {
    var taken =
        refused.equals(wantedName(task, orders)) && !refused.equals(container.name())
            ? refused
            : Optional.<String>empty();
    boolean isCreated =
        status.state() == TaskState.READY && ComposeLabels.isCreated(task.serviceLabels());
    return status.withContainerStatus(
        status
            .containerStatus()
            .map(known -> isCreated ? known.withPid(container.pid()) : known)
            .map(known ->
                orders.outlivesStop() ? known.withImage(container.image().or(known::image)) : known)
            .map(known -> known.withNames(container.name(), taken)));
  }
}
