package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.store.TaskReason;
import skep.model.ContainerHooks.Hook;
import skep.model.ManualState.ManualPhase;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;

/// Puts the hooks of one task between its other steps: `post_start` before it is reported as
/// running, and `pre_stop` before its container is stopped. Without input or output; owned by the
/// loop. Their progress is only in memory, so a restarted agent runs them again.
final class HookSteps {
  /// The limit of `post_start` for a service without a start timeout.
  private static final Duration START_LIMIT = Duration.ofMinutes(15);

  /// Hooks for the engine to run.
  ///
  /// @param startedAt tells the runs of a container apart
  record HookCall(
      boolean isPostStart,
      String containerId,
      Instant startedAt,
      List<Hook> hooks,
      Duration limit) {
    String key() {
      return isPostStart ? "post_start" : "pre_stop";
    }
  }

  /// Outlasts the assignment, because the container of a deleted task is stopped too.
  private Optional<Task> task = Optional.empty();

  /// The call that the next step waits for. A `pre_stop` takes the place of a `post_start`.
  private Optional<HookCall> awaited = Optional.empty();

  private boolean isCallDue;
  private boolean isPostStartOwed = true;
  private boolean isPreStopOwed = true;
  private Optional<TaskReason> failure = Optional.empty();

  /// Whether the container is stopped for the failure. One that exits by itself takes its hook with
  /// it, and then its own exit code counts.
  private boolean isGivenUp;

  void assigned(Task assigned) {
    task = Optional.of(assigned).filter(it -> it.spec().containerSpec().hooks().isPresent());
  }

  /// The step to take in place of `planned`.
  TaskStep instead(TaskStep planned, Observation seen, Instant now) {
    if (task.isEmpty() || seen.container().isEmpty()) {
      return planned;
    }
    var container = seen.container().get();
    if (container.phase() != Phase.RUNNING) {
      return whileStopped(task.get(), planned, seen, now);
    } else if (planned.operation().orElse(null) instanceof EngineOperation.Stop) {
      return afterPreStop(task.get(), container, planned);
    }
    boolean mayPass =
        planned.operation().isPresent() || seen.running().isPresent() || !seen.isEngineReachable();
    return mayPass ? planned : afterPostStart(task.get(), container, planned, seen.status());
  }

  private TaskStep whileStopped(Task own, TaskStep planned, Observation seen, Instant now) {
    awaited = Optional.empty();
    isPreStopOwed = true;
    isPostStartOwed |= planned.operation().orElse(null) instanceof EngineOperation.Start;
    if (!isGivenUp || seen.status().state().isTerminal() || AgentReconciler.wantsStop(own)) {
      failure = Optional.empty();
      isGivenUp = false;
      return planned;
    }
    return AgentReconciler.end(TaskState.FAILED, "starting", failure.orElseThrow(), seen, now);
  }

  private TaskStep afterPreStop(Task own, TaskContainer container, TaskStep stop) {
    var spec = own.spec().containerSpec();
    var hooks = spec.hooks().orElseThrow().preStop();
    return isPreStopOwed && !hooks.isEmpty()
        ? await(false, container, hooks, spec.preStopLimit())
        : stop;
  }

  private TaskStep afterPostStart(
      Task own, TaskContainer container, TaskStep planned, TaskStatus status) {
    boolean wasStopped = status.isIn(ManualPhase.STOPPED);
    boolean isStarting =
        wasStopped
            ? own.isToStart()
            : status.state() == TaskState.STARTING || status.restarts().isStarting();
    // It has run them, or somebody has started it by hand.
    if (!isStarting
        && (status.state() == TaskState.RUNNING || own.desiredState() == TaskState.READY)) {
      isPostStartOwed = false;
    }
    var hooks = own.spec().containerSpec().hooks().orElseThrow().postStart();
    if (!isStarting || !isPostStartOwed || hooks.isEmpty()) {
      return planned;
    } else if (failure.isEmpty()) {
      return await(
          true, container, hooks, StartTimeout.of(own.serviceLabels()).orElse(START_LIMIT));
    }
    isGivenUp = true;
    var stop = new EngineOperation.Stop(container.containerId(), own.stopGrace());
    return afterPreStop(own, container, TaskStep.run(stop));
  }

  private TaskStep await(
      boolean isPostStart, TaskContainer container, List<Hook> hooks, Duration limit) {
    if (awaited.filter(call -> isPostStart || !call.isPostStart()).isEmpty()) {
      var id = container.containerId();
      awaited = Optional.of(new HookCall(isPostStart, id, container.changedAt(), hooks, limit));
      isCallDue = true;
    }
    return TaskStep.WAIT;
  }

  /// The call that [#instead] waits for, once.
  Optional<HookCall> takeDue() {
    var call = isCallDue ? awaited : Optional.<HookCall>empty();
    isCallDue = false;
    return call;
  }

  /// @param error empty if all hooks have succeeded
  /// @param isUnknown whether the engine went away during the call
  void ended(HookCall call, Optional<String> error, boolean isUnknown) {
    if (!awaited.equals(Optional.of(call))) {
      return;
    }
    awaited = Optional.empty();
    if (!call.isPostStart()) {
      isPreStopOwed = false;
    } else if (!isUnknown) {
      isPostStartOwed = error.isPresent();
      failure = error.map(text -> TaskReason.of(CauseKind.HOOK_FAILED, call.key() + " " + text));
    }
  }
}
