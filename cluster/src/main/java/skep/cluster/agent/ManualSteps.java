package skep.cluster.agent;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.TaskOrders;
import skep.core.store.TaskReason;
import skep.model.ComposeLabels;
import skep.model.ContainerOrder;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.ContainerStatusBuilder;
import skep.model.ManualState;
import skep.model.ManualState.ManualPhase;
import skep.model.RunState;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.RestartCondition;

/// The steps of a task that lives on while its container is stopped: they follow what people do
/// with the Engine, and carry out a [ContainerOrder]. They come before all others, and are as pure
/// and level-triggered as those of [AgentReconciler].
record ManualSteps(Task task, TaskOrders orders, Observation seen, Instant now) {
  private static final Optional<TaskStep> WAIT = Optional.of(TaskStep.WAIT);

  /// The failures of a container that has run, and that skep has not given up.
  private static final List<CauseKind> EXITS =
      List.of(
          CauseKind.EXITED,
          CauseKind.OUT_OF_MEMORY,
          CauseKind.MAYBE_POWER_CUT,
          CauseKind.INTERRUPTED);

  /// Empty if the usual rules decide.
  ///
  /// @param wasRemoved whether the agent has seen the container vanish while the engine was up
  Optional<TaskStep> next(boolean wasRemoved) {
    var state = seen.status().state();
    if ((!orders.outlivesStop() && known().equals(ManualState.NONE))
        || (state != TaskState.STARTING && state != TaskState.RUNNING && !isCreatedAndGone())
        || AgentReconciler.wantsStop(task)
        || seen.running().isPresent()) {
      return Optional.empty();
    } else if (seen.failure().isPresent()) {
      return wasStopped() ? giveWay(seen.failure().get().error()) : Optional.empty();
    } else if (!seen.isEngineReachable()) {
      return WAIT;
    } else if (seen.container().isEmpty()) {
      boolean isRemoved = wasStopped() || wasRemoved || isCreatedAndGone();
      return isRemoved ? foreign().or(this::removed) : Optional.empty();
    }
    var container = seen.container().get();
    if (container.phase() == Phase.RUNNING) {
      return running(container);
    } else if (container.phase() == Phase.CREATED && isCopy(container)) {
      // The updater decides whether its copy starts.
      return report(
          current("stopped"),
          new ManualState(ManualPhase.STOPPED, container.changedAt(), done(false), ""));
    }
    return wasStopped() && !container.changedAt().isAfter(known().since())
        ? foreign().or(() -> stopped(container))
        : ended(container);
  }

  /// `step`, unless it ends the task for an exit after which the restart policy gives no new one.
  /// Then the task lives on, so that its container can be started again.
  TaskStep outlivingExit(TaskStep step) {
    var container = seen.container().filter(found -> found.phase() == Phase.EXITED);
    if (!orders.outlivesStop()
        || container.isEmpty()
        || step.report().filter(this::isLastExit).isEmpty()) {
      return step;
    }
    var end = step.report().orElseThrow();
    // An update waits for its tasks to have run, and a success may come sooner than that report.
    var state = end.state() == TaskState.COMPLETE ? TaskState.RUNNING : seen.status().state();
    var manual = new ManualState(ManualPhase.STOPPED, container.get().changedAt(), done(false), "");
    return TaskStep.report(
        end.withState(state)
            .withMessage("exited")
            .withErr("")
            .withManual(manual.withExit(Optional.of(end.err()))));
  }

  private boolean isLastExit(TaskStatus end) {
    var condition = task.spec().restartPolicy().condition();
    return end.state() == TaskState.COMPLETE
        ? condition != RestartCondition.ANY
        : end.state() == TaskState.FAILED
            && condition == RestartCondition.NONE
            && EXITS.contains(end.cause().kind());
  }

  /// Whether the container that `compose create` has made is gone before its first start.
  private boolean isCreatedAndGone() {
    return seen.status().state() == TaskState.READY
        && seen.container().isEmpty()
        && (wasStopped() || ComposeLabels.isCreated(task.serviceLabels()));
  }

  /// Whether another tool has put this container in place of the one in the status.
  private boolean isCopy(TaskContainer container) {
    var reported = seen.status().containerStatus().map(ContainerStatus::containerId);
    return reported.isPresent() && !reported.get().equals(container.containerId());
  }

  /// Whether the container is stopped and is to be started now.
  private boolean isStartDue() {
    return wasStopped() && order().filter(ContainerOrder::starts).isPresent();
  }

  private ManualState known() {
    return seen.status().manual();
  }

  private boolean wasStopped() {
    return seen.status().isIn(ManualPhase.STOPPED);
  }

  private Optional<ContainerOrder> order() {
    return task.order().filter(order -> !order.isHeld() && order.number() > known().order());
  }

  private boolean isOrdered(ContainerAction action) {
    return order().filter(order -> order.action() == action).isPresent();
  }

  /// A restart is a stop until the status says so, and then a start.
  private boolean isStopDue() {
    return isOrdered(ContainerAction.STOP) || (isOrdered(ContainerAction.RESTART) && !wasStopped());
  }

  /// The number of the last order that is done.
  private long done(boolean includesCurrent) {
    return order().filter(_ -> includesCurrent).map(ContainerOrder::number).orElse(known().order());
  }

  private Optional<TaskStep> running(TaskContainer container) {
    if (isStopDue() && !wasStopped()) {
      var grace = order().flatMap(ContainerOrder::timeout).orElse(task.stopGrace());
      return Optional.of(TaskStep.run(new EngineOperation.Stop(container.containerId(), grace)));
    }
    var status = seen.status();
    boolean isRunning = status.state() == TaskState.RUNNING;
    // `docker restart` may be over before the agent looks.
    boolean isNewRun =
        wasStopped()
            || isCopy(container)
            || (isRunning
                && status.containerStatus().filter(it -> it.pid() != container.pid()).isPresent());
    boolean awaitsHealth =
        isRunning
            && container.health() == Health.STARTING
            && (isNewRun || RunState.of(seen.status()).phase() == ManualPhase.STARTING);
    var phase =
        container.isPaused()
            ? ManualPhase.PAUSED
            : awaitsHealth ? ManualPhase.STARTING : ManualPhase.RUNNING;
    if (isNewRun || phase != RunState.of(seen.status()).phase() || order().isPresent()) {
      return report(
          isNewRun ? current(isRunning ? "started" : "starting") : status,
          new ManualState(phase, container.changedAt(), done(!isStopDue()), ""));
    }
    return phase == ManualPhase.RUNNING ? Optional.empty() : WAIT;
  }

  /// The container does not run, and the status does not say so yet.
  private Optional<TaskStep> ended(TaskContainer container) {
    boolean isByHand = container.isStoppedByHand() && !FirstHealth.isGivenUp(task, seen.status());
    if (isStopDue() || isByHand) {
      long done = done(wasStopped() || isOrdered(ContainerAction.STOP));
      return report(
          current("stopped"),
          new ManualState(ManualPhase.STOPPED, container.changedAt(), done, ""));
    }
    // It was started again, and has ended by itself since.
    return wasStopped()
        ? report(
            seen.status(),
            new ManualState(ManualPhase.RUNNING, container.changedAt(), done(true), ""))
        : Optional.empty();
  }

  /// Reports that another tool has taken the service of a stopped task over, or no longer has it.
  private Optional<TaskStep> foreign() {
    var reason = Optional.of(seen.volumeProblem()).filter(ForeignGuard::isCause);
    var status = reason.orElse(TaskReason.NONE).in(seen.status());
    boolean wasForeign = seen.status().cause().kind() == CauseKind.FOREIGN_CONTAINER;
    return wasStopped() && (wasForeign || reason.isPresent()) && !status.equals(seen.status())
        ? Optional.of(TaskStep.report(status))
        : Optional.empty();
  }

  private Optional<TaskStep> stopped(TaskContainer container) {
    var problem =
        seen.busyMount()
            .map("waits for the previous writer of %s to stop"::formatted)
            .or(() -> seen.busyPort().map("waits for the previous task on port %s"::formatted));
    var text = isStartDue() ? problem.orElse(seen.volumeProblem().text()) : "";
    var exit = RunState.of(seen.status()).exit();
    var wanted =
        new ManualState(ManualPhase.STOPPED, known().since(), done(!isStartDue()), text, exit);
    if (!wanted.equals(known())) {
      return report(seen.status(), wanted);
    }
    return isStartDue() && problem.isEmpty()
        ? Optional.of(TaskStep.run(new EngineOperation.Start(container.containerId())))
        : WAIT;
  }

  private Optional<TaskStep> removed() {
    if (order().filter(ContainerOrder::starts).isPresent()) {
      return giveWay("it was removed");
    }
    var manual = new ManualState(ManualPhase.STOPPED, known().since(), done(true), "");
    // The leader compares the image with that of an updater's copy.
    var image = seen.status().containerStatus().flatMap(ContainerStatus::image);
    var gone =
        Optional.of(
            ContainerStatusBuilder.builder().image(image).manual(Optional.of(manual)).build());
    return gone.equals(seen.status().containerStatus())
        ? WAIT
        : Optional.of(TaskStep.report(current("removed").withContainerStatus(gone)));
  }

  /// Ends the task with its order still open, for which the leader replaces it at once.
  private Optional<TaskStep> giveWay(String why) {
    var message = "its container could not be started again: " + why;
    return Optional.of(AgentReconciler.to(TaskState.SHUTDOWN, message, seen, now));
  }

  /// The status with the container's process, exit code and ports as they are now.
  private TaskStatus current(String message) {
    return AgentReconciler.to(seen.status().state(), message, seen, now).report().orElseThrow();
  }

  private static Optional<TaskStep> report(TaskStatus status, ManualState manual) {
    return Optional.of(TaskStep.report(status.withManual(manual)));
  }
}
