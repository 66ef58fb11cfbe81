package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.TaskOrders;
import skep.core.store.TaskReason;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.text.GoDuration;
import skep.view.OomText;
import skep.view.TaskHealth;

/// Chooses the next step for one task. Pure and level-triggered: the step depends on the current
/// state, not on past events. A second call without a change gives the same step, and a restarted
/// agent continues where it stopped.
///
/// States of a task, as in Swarm: ACCEPTED, PREPARING (image, then container), READY (until RUNNING
/// is desired), STARTING, RUNNING (once healthy, if it has a health check), and then COMPLETE,
/// SHUTDOWN, FAILED, or REJECTED if it failed before STARTING. The state never moves back.
public final class AgentReconciler {
  private static final TaskReason GONE =
      TaskReason.of(CauseKind.OTHER, "container was removed by someone else");
  private static final TaskReason INTERRUPTED =
      TaskReason.of(CauseKind.INTERRUPTED, TaskHealth.INTERRUPTED);

  private AgentReconciler() {}

  /// The next step for an assigned task.
  ///
  /// @param now timestamp of a status to report
  public static TaskStep next(Task task, TaskOrders orders, Observation seen, Instant now) {
    var state = seen.status().state();
    if (seen.running().isPresent()) {
      return whileRunning(task, seen, now);
    }
    boolean hasFailed = seen.failure().isPresent() && !state.isTerminal();
    if (hasFailed && !wantsStop(task)) {
      return failed(seen, seen.failure().get(), now);
    }
    if (!seen.isEngineReachable()) {
      return isUnseen(state) && !wantsStop(task)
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
      return end(state, seen.status().message(), seen.volumeProblem(), seen, now);
    }
    return switch (state) {
      case NEW, PENDING, ASSIGNED -> to(TaskState.ACCEPTED, "accepted", seen, now);
      case ACCEPTED -> to(TaskState.PREPARING, "preparing", seen, now);
      case PREPARING -> prepare(task, seen, now);
      case READY -> ready(task, seen, now);
      case STARTING, RUNNING -> run(task, orders, seen, now);
      case COMPLETE, SHUTDOWN, FAILED, REJECTED, REMOVE, ORPHANED -> TaskStep.WAIT;
    };
  }

  /// The next step for a container whose task is not assigned to this node.
  ///
  /// @param grace between the stop signal and SIGKILL
  public static TaskStep clear(Observation seen, Duration grace) {
    if (seen.running().isPresent() || !seen.isEngineReachable()) {
      return TaskStep.WAIT;
    }
    return seen.container()
        .map(
            container ->
                container.phase() == Phase.RUNNING
                    ? TaskStep.run(new EngineOperation.Stop(container.containerId(), grace))
                    : TaskStep.run(new EngineOperation.Remove(container.containerId())))
        .orElse(TaskStep.WAIT);
  }

  private static boolean isUnseen(TaskState state) {
    return state.compareTo(TaskState.ACCEPTED) < 0;
  }

  static boolean wantsStop(Task task) {
    // Desired state COMPLETE belongs to a job, which runs until it ends by itself.
    return task.desiredState().compareTo(TaskState.COMPLETE) > 0;
  }

  /// Only a pull is interrupted: no container exists yet, so the result does not matter.
  private static TaskStep whileRunning(Task task, Observation seen, Instant now) {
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

  /// Keeps the container of an ended task, for its log, until the task is deleted.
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
    } else if (!hasOutlastedGrace(task, seen)) {
      return to(TaskState.SHUTDOWN, "shutdown", seen, now);
    }
    var grace = GoDuration.format(task.stopGrace());
    var killed = TaskReason.of(CauseKind.KILLED, "", grace);
    return end(TaskState.SHUTDOWN, StatusTexts.KILLED + grace, killed, seen, now);
  }

  /// Whether the engine has killed the container at the end of its grace period, which it counts in
  /// whole seconds. An earlier SIGKILL came from a user, from `stop_signal` or from the kernel.
  private static boolean hasOutlastedGrace(Task task, Observation seen) {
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

  private static TaskStep failed(Observation seen, Observation.Failure failure, Instant now) {
    var kind = StatusTexts.ofEngine(failure.error());
    return switch (failure.operation()) {
      case EngineOperation.Start _ ->
          end(
              TaskState.FAILED,
              "starting",
              TaskReason.of(kind, "starting container failed: " + failure.error()),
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

  private static TaskStep ready(Task task, Observation seen, Instant now) {
    if (seen.container().isEmpty()) {
      return end(TaskState.REJECTED, "prepared", GONE, seen, now);
    }
    return task.desiredState().compareTo(TaskState.READY) <= 0
        ? TaskStep.WAIT
        : to(TaskState.STARTING, "starting", seen, now);
  }

  private static TaskStep run(Task task, TaskOrders orders, Observation seen, Instant now) {
    boolean isStarting = seen.status().state() == TaskState.STARTING;
    if (seen.container().isEmpty()) {
      return end(TaskState.FAILED, isStarting ? "starting" : "started", GONE, seen, now);
    }
    var container = seen.container().get();
    var withKills = OomRules.report(seen, now).filter(_ -> container.phase() == Phase.RUNNING);
    if (withKills.isPresent()) {
      return TaskStep.report(withKills.get());
    }
    if (FirstHealth.isAwaited(task, seen.status())) {
      var step = beforeFirstHealth(task, orders, seen, container, now);
      if (step.isPresent()) {
        return step.get();
      }
    }
    return switch (container.phase()) {
      // A container that has run is CREATED again if a power cut lost the Engine's record of its
      // start.
      case CREATED ->
          isStarting
              ? start(container, seen, now)
              : end(TaskState.FAILED, "started", INTERRUPTED, seen, now);
      case RUNNING ->
          switch (container.health()) {
            case UNHEALTHY -> stop(task, container);
            case STARTING -> isStarting ? checked(container, seen, now) : TaskStep.WAIT;
            case NONE, HEALTHY ->
                isStarting ? started(orders, container, seen, now) : TaskStep.WAIT;
          };
      case EXITED -> exited(task, seen, container, now);
    };
  }

  /// The step of a task of `skep up` that has never been healthy; empty if it is the usual one.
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
      // It was not stopped for its health, so its exit code counts.
      return Optional.of(exited(task, seen.withIsUnhealthy(false), container, now));
    }
    if (!container.awaitsHealth()) {
      return Optional.empty();
    }
    // The timestamp stays, so that it tells for how long the task has been starting.
    return Optional.of(
        FirstHealth.report(task, orders, seen, container, now)
            .map(reason -> end(TaskState.STARTING, "starting", reason, seen, status.timestamp()))
            .orElse(TaskStep.WAIT));
  }

  private static TaskStep start(TaskContainer container, Observation seen, Instant now) {
    var message =
        seen.busyMount()
            .map(source -> "starting: waiting for the previous writer of " + source + " to stop")
            .or(
                () ->
                    seen.busyPort()
                        .map(
                            port ->
                                "starting: waiting for the previous task on port "
                                    + port
                                    + " to stop"));
    if (message.isEmpty()) {
      return TaskStep.run(new EngineOperation.Start(container.containerId()));
    }
    return seen.status().message().equals(message.get())
        ? TaskStep.WAIT
        : to(TaskState.STARTING, message.get(), seen, now);
  }

  /// [ProbeRunner] reports when a task without a health check begins to listen.
  private static TaskStep started(
      TaskOrders orders, TaskContainer container, Observation seen, Instant now) {
    if (container.health() != Health.NONE || orders.connectionPorts().isEmpty()) {
      return to(TaskState.RUNNING, "started", seen, now);
    }
    var reason = TaskReason.of(CauseKind.NOT_LISTENING, "");
    return end(TaskState.RUNNING, StatusTexts.NOT_LISTENING, reason, seen, now);
  }

  /// Says why a starting task is not healthy yet.
  private static TaskStep checked(TaskContainer container, Observation seen, Instant now) {
    var message = "starting: " + container.failedCheck();
    return container.failedCheck().isEmpty() || seen.status().message().equals(message)
        ? TaskStep.WAIT
        : to(TaskState.STARTING, message, seen, now);
  }

  private static String unhealthy(TaskContainer container) {
    var check = container.failedCheck();
    return "dockerexec: unhealthy container" + (check.isEmpty() ? "" : ": " + check);
  }

  private static TaskStep exited(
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
                ? unhealthy(container)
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

  /// The ingress may use host-mode ports too: one target port can be published both ways.
  private static PortStatus portStatus(TaskContainer container) {
    var ports = container.ports();
    boolean isInIngress = ports.stream().anyMatch(port -> !port.isHostMode());
    return new PortStatus(
        ports.stream().filter(PortConfig::isHostMode).toList(),
        isInIngress && container.phase() == Phase.RUNNING
            ? Optional.of(new IngressAddress(container.address(), ports))
            : Optional.empty());
  }

  static TaskStep to(TaskState state, String message, Observation seen, Instant now) {
    return end(state, message, TaskReason.NONE, seen, now);
  }

  static TaskStep end(
      TaskState state, String message, TaskReason reason, Observation seen, Instant now) {
    var container =
        seen.container()
            .map(
                found ->
                    new ContainerStatus(
                        found.containerId(),
                        found.pid(),
                        found.exitCode(),
                        found.image(),
                        Optional.empty(),
                        OomRules.kills(seen)));
    Optional<PortStatus> ports =
        seen.container().filter(found -> !found.ports().isEmpty()).map(AgentReconciler::portStatus);
    return TaskStep.report(reason.in(new TaskStatus(now, state, message, "", container, ports)));
  }

  /// The next action for one task: report a status, call the engine, or wait (both empty). Never
  /// both, so a status is sent before the engine call that it announces.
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
