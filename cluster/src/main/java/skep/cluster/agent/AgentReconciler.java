package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.TaskOrders;
import skep.core.store.TaskReason;
import skep.health.OomText;
import skep.health.TaskHealth;
import skep.model.ContainerStatusBuilder;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskStatusBuilder;
import skep.text.GoDuration;

/// Chooses the next step that a node's agent takes for one task: report a status, call the Docker
/// Engine, or wait.
///
/// [AssignedTask] calls [#next] with the task as the leader sent it and with the agent's
/// [Observation] of its container, unless a more specific rule such as [ComposeSteps] has chosen a
/// step. [TaskRunner] carries out the step, updates the observation, and asks again.
///
/// - The functions are pure and level-triggered: the step depends on the current state, not on past
///   events. A restarted agent therefore continues where it stopped.
/// - A task passes through Docker Swarm's states, and never moves back: ACCEPTED, PREPARING (pull
///   the image, create the container), READY (wait until the leader wants the task to run),
///   STARTING, and RUNNING (once healthy, if the task has a health check).
/// - A task ends as COMPLETE, SHUTDOWN or FAILED, or as REJECTED if it failed before STARTING.
/// - A task has at most one Engine call in progress.
/// - The container of an ended task is kept for its log, until the leader removes the task.
public final class AgentReconciler {
  private static final TaskReason GONE =
      TaskReason.of(CauseKind.OTHER, "container was removed by someone else");
  private static final TaskReason INTERRUPTED =
      TaskReason.of(CauseKind.INTERRUPTED, TaskHealth.INTERRUPTED);

  private AgentReconciler() {}

  /// Returns the next step for a task that is assigned to this node.
  ///
  /// @param orders the leader's additional instructions for the task
  /// @param seen what the agent knows about the task and its container
  /// @param now the timestamp for a status that the step reports
  public static TaskStep next(Task task, TaskOrders orders, Observation seen, Instant now) {
    var state = seen.status().state();
    if (seen.running().isPresent()) {
      return duringEngineCall(task, seen, now);
    }
    boolean hasFailed = seen.failure().isPresent() && !state.isTerminal();
    if (hasFailed && !wantsStop(task)) {
      return afterFailedCall(seen, seen.failure().get(), now);
    }
    if (!seen.isEngineReachable()) {
      return isBeforeAccepted(state) && !wantsStop(task)
          ? to(TaskState.ACCEPTED, "accepted", seen, now)
          : TaskStep.WAIT;
    }
    if (state.isTerminal()) {
      return afterEnd(task, seen);
    }
    if (wantsStop(task)) {
      return shutDown(task, seen, now);
    }
    boolean isBeforeStart =
        (state == TaskState.PREPARING || state == TaskState.STARTING)
            && !FirstHealth.isReportedIn(seen.status());
    if (isBeforeStart && !seen.status().err().equals(seen.volumeProblem().text())) {
      // Report the changed result of a check before the start, such as that of the volumes.
      return end(state, seen.status().message(), seen.volumeProblem(), seen, now);
    }
    return switch (state) {
      case NEW, PENDING, ASSIGNED -> to(TaskState.ACCEPTED, "accepted", seen, now);
      case ACCEPTED -> to(TaskState.PREPARING, "preparing", seen, now);
      case PREPARING -> prepare(task, seen, now);
      case READY -> awaitStart(task, seen, now);
      case STARTING, RUNNING -> supervise(task, orders, seen, now);
      case COMPLETE, SHUTDOWN, FAILED, REJECTED, REMOVE, ORPHANED -> TaskStep.WAIT;
    };
  }

  /// Returns the next step for a container whose task is not assigned to this node: first stop the
  /// container, then remove it.
  ///
  /// @param grace the time between the stop signal and SIGKILL
  public static TaskStep clear(Observation seen, Duration grace) {
    if (seen.running().isPresent() || !seen.isEngineReachable()) {
      return TaskStep.WAIT;
    }
    return seen.container()
        .map(container ->
            container.phase() == Phase.RUNNING
                ? TaskStep.run(new EngineOperation.Stop(container.containerId(), grace))
                : TaskStep.run(new EngineOperation.Remove(container.containerId())))
        .orElse(TaskStep.WAIT);
  }

  private static boolean isBeforeAccepted(TaskState state) {
    return state.compareTo(TaskState.ACCEPTED) < 0;
  }

  /// Returns whether the leader wants the task to stop.
  static boolean wantsStop(Task task) {
    // The desired state COMPLETE is not a stop: it lets a job run until the job ends by itself.
    return task.desiredState().compareTo(TaskState.COMPLETE) > 0;
  }

  /// Returns the step while an Engine call is in progress, which is usually to wait. During a pull,
  /// the task reports progress and may shut down at once, because it has no container yet.
  private static TaskStep duringEngineCall(Task task, Observation seen, Instant now) {
    boolean isPull = seen.running().orElseThrow() instanceof EngineOperation.Pull;
    var status = seen.status();
    if (!isPull || status.state().isTerminal()) {
      return TaskStep.WAIT;
    }
    if (wantsStop(task)) {
      return to(TaskState.SHUTDOWN, "shutdown", seen, now);
    }
    var message = "preparing: " + seen.progress();
    if (seen.progress().isEmpty() || status.message().equals(message)) {
      return TaskStep.WAIT;
    }
    return to(TaskState.PREPARING, message, seen, now);
  }

  /// Returns the step for a task that has ended. Its container is stopped, but is kept for its log
  /// until the leader removes the task.
  private static TaskStep afterEnd(Task task, Observation seen) {
    if (seen.container().isEmpty()) {
      return TaskStep.WAIT;
    }
    var container = seen.container().get();
    if (container.phase() == Phase.RUNNING) {
      return stop(task, container);
    }
    return task.desiredState() == TaskState.REMOVE
        ? TaskStep.run(new EngineOperation.Remove(container.containerId()))
        : TaskStep.WAIT;
  }

  private static TaskStep shutDown(Task task, Observation seen, Instant now) {
    var container = seen.container().filter(found -> found.phase() == Phase.RUNNING);
    if (container.isPresent()) {
      return stop(task, container.get());
    } else if (!wasKilledAfterGrace(task, seen)) {
      return to(TaskState.SHUTDOWN, "shutdown", seen, now);
    }
    var grace = GoDuration.format(task.stopGrace());
    var killed = TaskReason.of(CauseKind.KILLED, "", grace);
    return end(TaskState.SHUTDOWN, StatusTexts.KILLED + grace, killed, seen, now);
  }

  /// Returns whether the Engine killed the container because its stop grace period had run out. The
  /// Engine counts that period in whole seconds. An earlier SIGKILL came from a user, from
  /// `stop_signal` or from the kernel.
  private static boolean wasKilledAfterGrace(Task task, Observation seen) {
    long seconds = task.stopGrace().toSeconds();
    var deadline = seen.stopSentAt().map(sent -> sent.plusSeconds(seconds));
    return seconds > 0
        && deadline.isPresent()
        && !task.spec().containerSpec().stopSignal().matches("(?i)(SIG)?KILL|9")
        && seen.container()
            .filter(found -> found.exitCode() == OomRules.SIGKILL_EXIT)
            .filter(found -> !found.changedAt().isBefore(deadline.get()))
            .isPresent();
  }

  /// Returns the step after an Engine call has failed. Only a failed pull, create or start ends the
  /// task.
  private static TaskStep afterFailedCall(
      Observation seen, Observation.Failure failure, Instant now) {
    var kind = StatusTexts.ofEngine(failure.error());
    return switch (failure.operation()) {
      case EngineOperation.Start _ ->
          end(
              TaskState.FAILED,
              "starting",
              TaskReason.of(kind, StatusTexts.START_FAILED + failure.error()),
              seen,
              now);
      case EngineOperation.Pull _, EngineOperation.Create _ ->
          end(TaskState.REJECTED, "preparing", TaskReason.of(kind, failure.error()), seen, now);
      case EngineOperation.Stop _,
          EngineOperation.Rename _,
          EngineOperation.Remove _,
          EngineOperation.Find _,
          EngineOperation.Inspect _ ->
          TaskStep.WAIT;
    };
  }

  private static TaskStep prepare(Task task, Observation seen, Instant now) {
    if (seen.container().isPresent()) {
      return to(TaskState.READY, "prepared", seen, now);
    }
    return TaskStep.run(
        seen.isImagePresent() ? new EngineOperation.Create(task) : new EngineOperation.Pull(task));
  }

  private static TaskStep awaitStart(Task task, Observation seen, Instant now) {
    if (seen.container().isEmpty()) {
      return end(TaskState.REJECTED, "prepared", GONE, seen, now);
    }
    return task.desiredState().compareTo(TaskState.READY) <= 0
        ? TaskStep.WAIT
        : to(TaskState.STARTING, "starting", seen, now);
  }

  /// Returns the step for a STARTING or RUNNING task, from the phase and health of its container.
  private static TaskStep supervise(Task task, TaskOrders orders, Observation seen, Instant now) {
    boolean isStarting = seen.status().state() == TaskState.STARTING;
    if (seen.container().isEmpty()) {
      return end(TaskState.FAILED, isStarting ? "starting" : "started", GONE, seen, now);
    }
    var container = seen.container().get();
    var oomReport = OomRules.report(seen, now).filter(_ -> container.phase() == Phase.RUNNING);
    if (oomReport.isPresent()) {
      return TaskStep.report(oomReport.get());
    }
    if (FirstHealth.isAwaited(task, seen.status())) {
      var step = beforeFirstHealth(task, orders, seen, container, now);
      if (step.isPresent()) {
        return step.get();
      }
    }
    return switch (container.phase()) {
      // A container that has already run is CREATED again if a power cut made the Engine lose the
      // record of its start.
      case CREATED ->
          isStarting
              ? start(container, seen, now)
              : end(TaskState.FAILED, "started", INTERRUPTED, seen, now);
      case RUNNING ->
          switch (container.health()) {
            case UNHEALTHY -> stop(task, container);
            case STARTING -> isStarting ? reportFailedCheck(container, seen, now) : TaskStep.WAIT;
            case NONE, HEALTHY ->
                isStarting ? reportRunning(orders, container, seen, now) : TaskStep.WAIT;
          };
      case EXITED -> reportExit(task, seen, container, now);
    };
  }

  /// Returns the step for a task of `skep up` that has not been healthy yet. Failed health checks
  /// do not stop such a task before its start timeout. Returns empty if the usual rules apply.
  private static Optional<TaskStep> beforeFirstHealth(
      Task task, TaskOrders orders, Observation seen, TaskContainer container, Instant now) {
    var status = seen.status();
    if (FirstHealth.isGivenUp(task, status)) {
      var reason = new TaskReason(status.cause(), status.err());
      return Optional.of(
          container.phase() == Phase.RUNNING
              ? stop(task, container)
              : end(TaskState.FAILED, "starting", reason, seen, now));
    }
    if (container.phase() == Phase.EXITED) {
      // The agent did not stop the container for being unhealthy, so judge it by its exit code.
      return Optional.of(reportExit(task, seen.withIsUnhealthy(false), container, now));
    }
    if (!container.awaitsHealth()) {
      return Optional.empty();
    }
    // Keep the status's timestamp, so that it shows how long the task has been starting.
    return Optional.of(
        FirstHealth.report(task, orders, seen, container, now)
            .map(reason -> end(TaskState.STARTING, "starting", reason, seen, status.timestamp()))
            .orElse(TaskStep.WAIT));
  }

  /// Starts the container, unless an earlier task still holds a mount or host port that it needs.
  /// In that case, reports what the task is waiting for.
  private static TaskStep start(TaskContainer container, Observation seen, Instant now) {
    var message =
        seen.busyMount()
            .map(source -> "starting: waiting for the previous writer of " + source + " to stop")
            .or(() ->
                seen.busyPort()
                    .map(port ->
                        "starting: waiting for the previous task on port " + port + " to stop"));
    if (message.isEmpty()) {
      return TaskStep.run(new EngineOperation.Start(container.containerId()));
    }
    return seen.status().message().equals(message.get())
        ? TaskStep.WAIT
        : to(TaskState.STARTING, message.get(), seen, now);
  }

  /// Reports the task as RUNNING. If the task has no health check and is expected to open a port,
  /// it is marked as not listening until [ProbeRunner] finds the port open.
  private static TaskStep reportRunning(
      TaskOrders orders, TaskContainer container, Observation seen, Instant now) {
    if (container.health() != Health.NONE || orders.connectionPorts().isEmpty()) {
      return to(TaskState.RUNNING, "started", seen, now);
    }
    var reason = TaskReason.of(CauseKind.NOT_LISTENING, "");
    return end(TaskState.RUNNING, StatusTexts.NOT_LISTENING, reason, seen, now);
  }

  /// Reports the failed health check of a starting task, unless the status already shows that text.
  private static TaskStep reportFailedCheck(
      TaskContainer container, Observation seen, Instant now) {
    var message = "starting: " + container.failedCheck();
    return container.failedCheck().isEmpty() || seen.status().message().equals(message)
        ? TaskStep.WAIT
        : to(TaskState.STARTING, message, seen, now);
  }

  private static String unhealthyText(TaskContainer container) {
    var check = container.failedCheck();
    return "dockerexec: unhealthy container" + (check.isEmpty() ? "" : ": " + check);
  }

  /// Reports the end of a task whose container has exited: COMPLETE after a clean exit, or else
  /// FAILED with the most specific known cause.
  private static TaskStep reportExit(
      Task task, Observation seen, TaskContainer container, Instant now) {
    boolean hasOtherCause = seen.isUnhealthy() || !container.error().isEmpty();
    boolean isOom = !hasOtherCause && OomRules.isFatal(seen, container);
    if (!hasOtherCause && !isOom && container.isInterrupted()) {
      return end(TaskState.FAILED, "started", INTERRUPTED, seen, now);
    } else if (!hasOtherCause && container.exitCode() == 0) {
      return to(TaskState.COMPLETE, "finished", seen, now);
    }
    var cause =
        isOom
            ? OomText.cause(task)
            : seen.isUnhealthy()
                ? unhealthyText(container)
                : OomRules.errorOrSuspicion(task, container);
    var error =
        "task: non-zero exit (%d)%s"
            .formatted(container.exitCode(), cause.isEmpty() ? "" : ": " + cause);
    boolean isStarting = seen.status().state() == TaskState.STARTING;
    return end(
        TaskState.FAILED,
        isStarting ? "starting" : "started",
        TaskReason.of(isOom ? CauseKind.OUT_OF_MEMORY : exitKind(seen, container), error),
        seen,
        now);
  }

  private static CauseKind exitKind(Observation seen, TaskContainer container) {
    if (seen.isUnhealthy()) {
      return CauseKind.UNHEALTHY;
    } else if (!container.error().isEmpty()) {
      return StatusTexts.ofEngine(container.error());
    }
    return container.exitCode() == 255 ? CauseKind.MAYBE_POWER_CUT : CauseKind.EXITED;
  }

  private static TaskStep stop(Task task, TaskContainer container) {
    return TaskStep.run(new EngineOperation.Stop(container.containerId(), task.stopGrace()));
  }

  /// Returns the container's host-mode ports and, while it runs, the address at which proxies reach
  /// it. The proxies are given the host-mode ports too, because one target port can be published
  /// both in host mode and through the ingress.
  private static PortStatus portStatus(TaskContainer container) {
    var ports = container.ports();
    boolean isInIngress = ports.stream().anyMatch(port -> !port.isHostMode());
    return new PortStatus(
        ports.stream().filter(PortConfig::isHostMode).toList(),
        isInIngress && container.phase() == Phase.RUNNING
            ? Optional.of(new IngressAddress(container.address(), ports))
            : Optional.empty());
  }

  /// Returns a step that reports `state` without an error.
  static TaskStep to(TaskState state, String message, Observation seen, Instant now) {
    return end(state, message, TaskReason.NONE, seen, now);
  }

  /// Returns a step that reports `state` with `reason` and the container's details. Despite the
  /// method's name, the state need not be a final one.
  static TaskStep end(
      TaskState state, String message, TaskReason reason, Observation seen, Instant now) {
    var container =
        seen.container()
            .map(found ->
                ContainerStatusBuilder.builder()
                    .containerId(found.containerId())
                    .pid(found.pid())
                    .exitCode(found.exitCode())
                    .image(found.image())
                    .oomKills(OomRules.kills(seen))
                    .build());
    Optional<PortStatus> ports =
        seen.container().filter(found -> !found.ports().isEmpty()).map(AgentReconciler::portStatus);
    return TaskStep.report(
        reason.in(
            TaskStatusBuilder.builder()
                .timestamp(now)
                .state(state)
                .message(message)
                .containerStatus(container)
                .portStatus(ports)
                .build()));
  }

  /// The next action for one task: report a status, call the Engine, or wait if both are empty. A
  /// step never does both, so a status is always reported before the Engine call that it announces.
  public record TaskStep(Optional<TaskStatus> report, Optional<EngineOperation> operation) {

    static final TaskStep WAIT = new TaskStep(Optional.empty(), Optional.empty());

    static TaskStep report(TaskStatus status) {
      return new TaskStep(Optional.of(status), Optional.empty());
    }

    static TaskStep run(EngineOperation operation) {
      return new TaskStep(Optional.empty(), Optional.of(operation));
    }
  }
}
