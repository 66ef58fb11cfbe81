package skep.cluster.agent;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.RestartOrder;
import skep.core.orchestrator.TaskOrders;
import skep.model.LocalRestarts;
import skep.model.ManualState.ManualPhase;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

/// The steps that follow a [RestartOrder]. The task stays RUNNING while its container is started
/// again. They are as pure and level-triggered as those of [AgentReconciler].
record RestartSteps(Task task, TaskOrders orders, Observation seen, Instant now) {

  /// Not [CauseKind#INTERRUPTED]: the Engine or the host may be shutting down.
  private static final List<CauseKind> CRASHES =
      List.of(
          CauseKind.EXITED,
          CauseKind.OUT_OF_MEMORY,
          CauseKind.MAYBE_POWER_CUT,
          CauseKind.UNHEALTHY);

  /// When the container is to start again, if `planned` would end the task for a crash.
  Optional<Instant> dueAt(TaskStep planned) {
    var exited = seen.container().filter(it -> it.phase() == Phase.EXITED && !it.isStoppedByHand());
    if (orders.restart().isEmpty()
        || !isRunning()
        || exited.isEmpty()
        || planned.report().filter(RestartSteps::isCrash).isEmpty()) {
      return Optional.empty();
    }
    var exitAt = exited.get().changedAt();
    if (isCounted(exitAt)) {
      return Optional.of(now);
    }
    // An exit in the future means that the clock was set back.
    return orders
        .restart()
        .get()
        .dueAt(ended(planned), exitAt)
        .map(at -> exitAt.isAfter(now) ? now : at);
  }

  /// The step in place of `planned`, once the restart is due. The status counts it first.
  TaskStep restart(TaskStep planned) {
    var container = seen.container().orElseThrow();
    if (!isCounted(container.changedAt())) {
      return report("restarting", RestartOrder.counted(ended(planned), container.changedAt()));
    }
    return start(container);
  }

  /// Returns the step that starts a container which a [VolumeFence] has stopped, whatever its
  /// restart policy is. Returns empty if the usual rules apply: for a job, which must not run
  /// twice, for a container that a user has stopped, and for a task that is to end.
  Optional<TaskStep> afterFence() {
    var status = seen.status();
    if (task.desiredState() != TaskState.RUNNING
        || (status.state() != TaskState.STARTING && status.state() != TaskState.RUNNING)
        || status.isIn(ManualPhase.STOPPED)
        || seen.failure().isPresent()) {
      return Optional.empty();
    } else if (!seen.isEngineReachable() || seen.running().isPresent()) {
      return Optional.of(TaskStep.WAIT);
    }
    var restarts = status.restarts();
    return seen.container()
        .filter(it -> it.phase() == Phase.EXITED && !it.isAttached())
        .map(it ->
            status.state() == TaskState.STARTING || isCounted(it.changedAt())
                ? start(it)
                : report("restarting", restarts.plus(it.changedAt(), restarts.failures(), "")));
  }

  private TaskStep start(TaskContainer container) {
    return seen.busyMount().isPresent() || seen.busyPort().isPresent()
        ? TaskStep.WAIT
        : TaskStep.run(new EngineOperation.Start(container.containerId()));
  }

  /// Reports a container that runs again, with its new process and ports. A different process alone
  /// shows a restart that an earlier daemon could not report.
  Optional<TaskStep> runsAgain() {
    var restarts = seen.status().restarts();
    return seen.container()
        .filter(it -> isRunning() && it.phase() == Phase.RUNNING && it.health() != Health.STARTING)
        .filter(it -> restarts.isStarting() || isOtherProcess(it))
        .map(_ -> report("started", restarts.started()));
  }

  private boolean isOtherProcess(TaskContainer container) {
    return orders.restart().isPresent()
        && seen.status().containerStatus().filter(it -> it.pid() != container.pid()).isPresent();
  }

  private boolean isRunning() {
    return seen.status().state() == TaskState.RUNNING
        && task.isLive()
        && seen.isEngineReachable()
        && seen.running().isEmpty()
        && seen.failure().isEmpty();
  }

  private static boolean isCrash(TaskStatus end) {
    return end.state() == TaskState.COMPLETE
        || (end.state() == TaskState.FAILED && CRASHES.contains(end.cause().kind()));
  }

  private boolean isCounted(Instant exitAt) {
    return seen.status().restarts().lastExitAt().equals(Optional.of(exitAt));
  }

  private Task ended(TaskStep planned) {
    return task.withStatus(planned.report().orElseThrow().withRestarts(seen.status().restarts()));
  }

  private TaskStep report(String message, LocalRestarts restarts) {
    var status = AgentReconciler.to(TaskState.RUNNING, message, seen, now).report().orElseThrow();
    return TaskStep.report(status.withRestarts(restarts));
  }
}
