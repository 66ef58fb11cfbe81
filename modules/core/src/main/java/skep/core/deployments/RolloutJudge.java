package skep.core.deployments;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import skep.core.canary.Trials;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.EarlierRuns;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.orchestrator.SharedVolumes;
import skep.health.CauseText;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.TaskHealth;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.Comparison;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.DeployHold;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Node;
import skep.model.RolloutState;
import skep.model.RolloutState.Held;
import skep.model.RolloutState.Paused;
import skep.model.ScheduleStatus;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.RestartCondition;
import skep.spec.StartTimeout;

/// Decides which phase the rollout of one service has reached, such as waiting, starting,
/// verifying, succeeded or failed.
///
/// On the leader, [DeploymentKeeper] creates a judge for each changed service of a running
/// deployment and calls [#judge]. Clients use the same class when they wait for a change that
/// begins no deployment.
///
/// Rules:
///
/// - An instance describes one service at one instant. It does no I/O and changes nothing.
///   [#wakeAt] tells the caller when the passing of time calls for a new judgement.
/// - A rollout that has ended is returned unchanged.
/// - The service's update status alone never proves a success, because that status may be left over
///   from an earlier update. The tasks have to show the success.
/// - A long-running service normally succeeds when all its tasks have run for the [#monitor] time.
///   A job or a one-shot (a service that runs to its end, such as a migration) succeeds when it
///   completes.
/// - If the old version comes up again after an automatic rollback, the rollout ends as rolled
///   back, never as succeeded.
///
/// A service is *held* while its new version waits for the services that it depends on.
public final class RolloutJudge {
  /// How long tasks must keep running if the spec has no update configuration and [#monitor] does
  /// not choose Docker's default of 5 s.
  private static final Duration DEFAULT_MONITOR = Duration.ofSeconds(1);

  /// How long to wait beyond the monitor time for the service's update to complete. The wait needs
  /// a limit, because the update of a global service never completes while a node is paused.
  private static final Duration HANDOVER_MARGIN = Duration.ofSeconds(10);

  /// Matches the prefixes of a failure reason that only repeat the phase, such as "update rolled
  /// back: ". The pattern has to match the texts that leaders of all skep versions write.
  private static final Pattern PHASE_IN_REASON =
      Pattern.compile(
          "^(?:"
              + StatusTexts.RESTORED
              + ")?(?:"
              + StatusTexts.ROLLED_BACK
              + "(?:: | due to |$))?"
              + "(?:the job failed: |service (?:update|rollback) paused: )?");

  /// The hint for a service that cannot start because one of its dependencies has failed.
  public static final String WAY_OUT_OF_HOLD = "run `skep up` to try again";

  /// The condition under which a rollout counts as a success.
  public enum RolloutGoal {
    /// The current version has replaced the earlier one. Tasks that had no node before the update
    /// need not run.
    VERSION,
    /// Like [#VERSION], but while the new version is held back or on trial, it is enough that the
    /// old version has the requested number of replicas. Commands such as `scale` use this goal.
    REPLICAS,
    /// All tasks of the current version run. For a scheduled job, the current run has completed.
    ALL_TASKS
  }

  private final Service service;
  private final RolloutState state;
  private final Collection<Task> tasks;
  private final Function<String, Optional<Node>> nodes;
  private final Instant now;
  private final ServiceHealth health;

  /// Creates a judge for the service as it is at `now`.
  ///
  /// @param tasks all tasks of the service, of any version
  /// @param nodes finds a node by its id
  public RolloutJudge(
      Service service,
      Collection<Task> tasks,
      Function<String, Optional<Node>> nodes,
      Instant now) {
    this.service = service;
    this.state = service.rollout();
    this.tasks = tasks;
    this.nodes = nodes;
    this.now = now;
    var counted =
        isOneShot(service) || state.isHeld()
            ? tasks
            : tasks.stream().filter(task -> !service.isOutdated(task, nodes)).toList();
    this.health = ServiceHealth.of(service, TaskHealth.of(counted, nodes), nodes, now);
  }

  /// Returns the health of the service, computed from the tasks of the current version. For a
  /// one-shot, or a service that waits for its dependencies, the tasks of all versions count.
  public ServiceHealth health() {
    return health;
  }

  /// Returns all tasks of the service, of any version.
  public Collection<Task> tasks() {
    return tasks;
  }

  /// Returns the error of a task of any version, with its nodes if it could not start.
  public String errorOf(Task task) {
    return TaskHealth.errorWithNodes(task, tasks, nodes).replaceFirst("^task: ", "");
  }

  /// Returns the tasks of earlier versions that are still meant to run.
  public List<Task> oldTasks() {
    return tasks.stream().filter(task -> task.isLive() && service.isOutdated(task, nodes)).toList();
  }

  /// Returns whether the service runs to its end once, like a migration, and has no schedule.
  public static boolean isOneShot(Service service) {
    return ComposeOrder.of(service.spec()).isOneShot() && service.schedule().isEmpty();
  }

  /// Returns how long all tasks of the service must keep running before the rollout succeeds.
  ///
  /// The spec's update configuration decides, if there is one. Otherwise a deployment by skep's own
  /// commands uses Docker's default for updates, also for a new service, and any other rollout uses
  /// the shorter [#DEFAULT_MONITOR].
  public static Duration monitor(Service service, ServiceRollout rollout) {
    return service
        .spec()
        .updateConfig()
        .map(UpdateConfig::monitorOrDefault)
        .orElse(
            rollout.prior().isPresent() && rollout.wantsTasks()
                ? UpdateConfig.DEFAULT_MONITOR
                : DEFAULT_MONITOR);
  }

  /// Returns `rollout` with the phase that the service has now reached. A rollout that has ended is
  /// returned unchanged.
  public ServiceRollout judge(ServiceRollout rollout, RolloutGoal goal) {
    if (rollout.phase().isOver()) {
      return rollout;
    }
    var next = nextPhase(rollout.withIsUpdate(rollout.isUpdate() || state.isUpdating()), goal);
    if (rollout.phase() != RolloutPhase.ROLLING_BACK || next.phase().isFailure()) {
      return next;
    }
    // The service is rolling back, so the tasks just judged belong to the old version. Their
    // success completes the rollback.
    return next.phase() == RolloutPhase.SUCCEEDED
        ? ended(
            next,
            RolloutPhase.ROLLED_BACK,
            StatusTexts.RESTORED + rollout.reason(),
            hasFailedVisitors(rollout)
                ? "see `skep service logs %s`".formatted(service.name())
                : "see why: skep service ps --no-trunc " + service.id())
        : next.withPhase(RolloutPhase.ROLLING_BACK).withReason(rollout.reason());
  }

  /// Returns the reason of a failure without a prefix such as "update rolled back: ". Use it in a
  /// message that already says what has happened to the service.
  public static String cause(ServiceRollout rollout) {
    return PHASE_IN_REASON.matcher(rollout.reason()).replaceFirst("");
  }

  /// Returns whether the new version has failed on real requests, either as a canary or in the
  /// comparison with the old version.
  private static boolean hasFailedVisitors(ServiceRollout rollout) {
    return rollout.canary().filter(it -> it.outcome() == CanaryOutcome.FAILED).isPresent()
        || rollout.comparison().filter(Comparison::hasFailed).isPresent();
  }

  /// Returns when the [StartTimeout] expires, or empty if the rollout is not waiting for a task to
  /// become healthy. A deadline that the rollout already has is kept.
  Optional<Instant> startDeadline(ServiceRollout rollout) {
    if (rollout.phase().isOver() || health.tasks().stream().noneMatch(TaskHealth::awaitsHealth)) {
      return Optional.empty();
    }
    return rollout.deadline().or(() -> StartTimeout.of(service.labels()).map(now::plus));
  }

  /// Returns the next time at which `rollout` has to be judged again even if nothing changes, or
  /// empty if there is no such time.
  public Optional<Instant> wakeAt(ServiceRollout rollout) {
    return rollout.phase().isOver()
        ? Optional.empty()
        : rollout
            .stableSince()
            .map(since -> {
              var monitorEnd = since.plus(monitor(service, rollout));
              return monitorEnd.isAfter(now) ? monitorEnd : handoverDeadline(since);
            })
            .filter(now::isBefore);
  }

  /// Computes the rollout's next phase. The special cases come first, and the first case that
  /// applies decides. [#judgeTasks] handles the ordinary case.
  private ServiceRollout nextPhase(ServiceRollout rollout, RolloutGoal goal) {
    // A service from `compose create` is not meant to start, so there is nothing to wait for.
    if (ComposeLabels.isCreated(service.labels())) {
      return inPhase(rollout, RolloutPhase.SUCCEEDED);
    }
    if (state instanceof Held(var hold, _)) {
      return judgeHeld(rollout, hold, goal);
    }
    var earlierRun = tasks.stream().filter(task -> EarlierRuns.isLeftToEnd(service, task, nodes));
    if (earlierRun.findAny().isPresent()) {
      return inPhase(rollout, RolloutPhase.WAITING)
          .withReason("waits for its earlier run to end; `skep up --interrupt` stops that");
    }
    if (isOneShot(service)) {
      return judgeOneShot(rollout);
    }
    var stopped = health.stoppedByHand();
    if (stopped.stream().anyMatch(row -> row.task().version().index() > rollout.since().index())) {
      var hint = "`skep start %s` starts it".formatted(service.name());
      return ended(rollout, RolloutPhase.REPLACED, service.name() + " is stopped", hint);
    }

    if (goal == RolloutGoal.REPLICAS && keepsOldVersion()) {
      return judgeScaling(rollout);
    }
    if (state instanceof Paused(var status, _)) {
      var hint =
          SharedVolumes.servingText(service, tasks, nodes)
              .map(serving -> serving + "; " + waysOn(health))
              .orElse(
                  hasFailedVisitors(rollout)
                      ? "it has data, so it was not taken back"
                      : waysOn(health));
      // An update normally pauses because a task has ended. Only the update of a database cluster
      // also pauses for a task that still runs after its start timeout; report that timeout.
      var failure =
          ServiceCluster.isMember(service) ? overdue(rollout) : Optional.<ServiceRollout>empty();
      return failure.orElseGet(() -> failed(rollout, pauseReason(status), hint));
    }
    return portFailure(rollout)
        .or(() -> overdue(rollout))
        .orElseGet(() -> judgeTasks(rollout, goal));
  }

  /// Returns a failed rollout if the Docker Engine cannot bind a port of a service that runs in
  /// place. Such a service is tied to one node, so a retry on another node cannot help.
  private Optional<ServiceRollout> portFailure(ServiceRollout rollout) {
    if (!service.rules().keepsContainer() || health.running() == health.desired()) {
      return Optional.empty();
    }
    return health.tasks().stream()
        .filter(row -> row.isFailed() && row.task().version().index() > rollout.since().index())
        .filter(row -> StatusTexts.isBindFailure(row.error()) && !willRollBack(rollout, row))
        .findFirst()
        .map(row -> failed(rollout, row.name() + ": " + row.error(), StatusTexts.FREE_PORT));
  }

  /// Returns whether new replicas of the service would run the old version, as they do during a
  /// canary or a paused update.
  private boolean keepsOldVersion() {
    return service.rules().triesNewVersions()
        && (state.isPaused() || state.canaryText().isPresent())
        && (Rollouts.isStopped(service) || !oldTasks().isEmpty());
  }

  /// Judges a command that only changes the number of replicas while a new version is on trial.
  /// Running tasks of any version count, so the command does not wait for the trial to end.
  private ServiceRollout judgeScaling(ServiceRollout rollout) {
    long running =
        tasks.stream()
            .filter(task -> task.isLive() && task.containerState() == TaskState.RUNNING)
            .map(Task::name)
            .distinct()
            .count();
    return inPhase(
        rollout, running == health.desired() ? RolloutPhase.SUCCEEDED : RolloutPhase.STARTING);
  }

  /// Judges a service whose new version waits for its dependencies. The rollout waits too, and ends
  /// as blocked if a dependency has failed. A command that only changes the replicas, such as
  /// `scale`, does not wait for the new version.
  private ServiceRollout judgeHeld(ServiceRollout rollout, DeployHold hold, RolloutGoal goal) {
    if (goal == RolloutGoal.REPLICAS
        && (hold.serving().isPresent() || Rollouts.isStopped(service))) {
      return judgeTasks(rollout, goal);
    }
    if (!hold.hasFailed()) {
      return inPhase(rollout, RolloutPhase.WAITING).withReason(hold.message());
    }
    var prefix =
        health.running() > 0
            ? "the previous version keeps running; the update "
            : "not started: it ";
    return ended(rollout, RolloutPhase.BLOCKED, prefix + hold.message(), WAY_OUT_OF_HOLD);
  }

  /// Returns the hint for a service whose rollout does not finish. The hint never suggests a
  /// rollback, because that advice is decided elsewhere, from the list of the swarm's problems.
  public static String waysOn(ServiceHealth health) {
    return waysOn(health.name());
  }

  static String waysOn(String service) {
    return "`skep service why %s` tells more".formatted(service);
  }

  public OneShotProgress oneShotProgress() {
    return OneShotProgress.of(health, nodes);
  }

  /// Judges a one-shot, which succeeds only by completing. A one-shot that runs as part of a
  /// rollback fails at its first failed task, without waiting for retries.
  private ServiceRollout judgeOneShot(ServiceRollout rollout) {
    var progress = oneShotProgress();
    boolean failedInRollback =
        service.rollout().isOneShotOfRollback()
            && !progress.isComplete()
            && progress.failed().isPresent();
    if (progress.hasGivenUp() || failedInRollback) {
      return failed(
          rollout,
          progress.failed().map(row -> errorOf(row.task())).orElse("its task was stopped"),
          "see `skep service logs %s`".formatted(service.name()));
    }
    return inPhase(rollout, progress.isComplete() ? RolloutPhase.SUCCEEDED : RolloutPhase.STARTING);
  }

  private String pauseReason(UpdateStatus update) {
    var cause =
        health.tasks().stream()
            .filter(row -> row.isFailed() && !row.error().isEmpty())
            .findFirst()
            .map(row -> row.name() + " failed: " + errorOf(row.task()))
            .orElse(state.pauseCause());
    return "service %s paused: %s".formatted(update.isRollback() ? "rollback" : "update", cause);
  }

  /// Returns a failed rollout if a task has exceeded its [StartTimeout] or its `post_start` hook
  /// has failed, unless the leader is going to roll the service back. A task that had failed before
  /// the rollout began is ignored, so that its replacement gets the full timeout.
  private Optional<ServiceRollout> overdue(ServiceRollout rollout) {
    return health.tasks().stream()
        .filter(row ->
            row.awaitsHealth()
                || (row.isFailed() && row.task().version().index() > rollout.since().index()))
        .filter(row -> StartTimeout.isExceeded(service, row.task()) || hasFailedHook(row))
        .filter(row -> !willRollBack(rollout, row))
        .findFirst()
        .map(row ->
            failed(
                rollout,
                row.name() + ": " + (row.isFailed() ? row.error() : CauseText.of(health, row)),
                hasFailedHook(row)
                    ? "fix the hook, and deploy again"
                    : "see `skep service logs %s`; for more time, set the label %s"
                        .formatted(service.name(), StartTimeout.LABEL)));
  }

  private static boolean hasFailedHook(TaskHealth row) {
    return row.task().status().cause().kind() == CauseKind.HOOK_FAILED;
  }

  /// Returns whether the failure of this task makes the leader roll the update back automatically.
  private boolean willRollBack(ServiceRollout rollout, TaskHealth row) {
    return !StartTimeout.hasData(row.task().spec())
        && ReleaseCrashes.asksForRollback(service, Optional.of(rollout))
        && state.isUpdating();
  }

  /// Judges the ordinary case. The rollout is starting until all desired tasks run, is verifying
  /// while they run for the monitor time, and then succeeds.
  private ServiceRollout judgeTasks(ServiceRollout rollout, RolloutGoal goal) {
    var mode = service.spec().mode();
    if (mode.isJob()) {
      return judgeJob(rollout, goal);
    }
    if (health.state() == ServiceState.COMPLETE || onlyLacksNodes(rollout, goal)) {
      return inPhase(rollout, RolloutPhase.SUCCEEDED);
    }
    if (hasFailedForGood()) {
      return failed(
          rollout,
          "the service failed and is not restarted: " + health.reason(),
          "see `skep service why %s`".formatted(service.name()));
    }
    var message = state.canaryText();
    if (message.isPresent()) {
      return inPhase(rollout, RolloutPhase.CANARY).withReason(message.get());
    }
    // Tasks that somebody has stopped by hand count as settled, because a change that replaces no
    // task leaves them stopped.
    long settled = health.running() + health.stoppedByHand().size();
    if (settled != health.desired() || (!mode.isReplicated() && health.desired() == 0)) {
      return inPhase(rollout, RolloutPhase.STARTING);
    }
    // Ignore a time in the future, which a leader with a wrong clock has written.
    var since = rollout.stableSince().filter(time -> !time.isAfter(now)).orElse(now);
    // For a service of `skep up`, also wait until the update has completed. Until then the update
    // can still fail, and old tasks may still serve requests.
    boolean isCompared = Trials.keepsOldTasks(rollout.comparison(), now);
    boolean isHandingOver =
        service.rules().handsOver()
            && state.isUpdating()
            && (isCompared || now.isBefore(handoverDeadline(since)));
    return now.isBefore(since.plus(monitor(service, rollout))) || isHandingOver
        ? inPhase(rollout, RolloutPhase.VERIFYING).withStableSince(Optional.of(since))
        : inPhase(rollout, RolloutPhase.SUCCEEDED);
  }

  /// Returns the time after which the rollout stops waiting for the service's update to complete.
  private Instant handoverDeadline(Instant stableSince) {
    return stableSince.plus(service.updateRules().monitorOrDefault()).plus(HANDOVER_MARGIN);
  }

  /// Returns whether the service's tasks have failed and nothing will start new ones. This is never
  /// the case during an update, which may still create tasks, for example by rolling back.
  private boolean hasFailedForGood() {
    return health.state() == ServiceState.FAILING
        && health.tasks().stream().noneMatch(row -> row.task().isLive())
        && !state.isUpdating()
        && service.spec().taskTemplate().restartPolicy().condition() == RestartCondition.NONE;
  }

  /// Returns whether the update has completed and the only tasks that do not run are waiting for a
  /// node. The update did not add replicas, so these tasks are taken to have lacked a node before
  /// the update too, and they do not prevent a success.
  private boolean onlyLacksNodes(ServiceRollout rollout, RolloutGoal goal) {
    var mode = service.spec().mode();
    boolean hasGrown =
        mode.isReplicated()
            && service
                .previousSpec()
                .filter(before -> before.mode().replicas() < mode.replicas())
                .isPresent();
    return rollout.isUpdate()
        && goal != RolloutGoal.ALL_TASKS
        && !hasGrown
        && service.updateStatus().flatMap(UpdateStatus::completedAt).isPresent()
        && health.state() == ServiceState.PENDING
        && health.running() > 0
        && currentTasks(health).stream()
            .allMatch(row -> row.isRunning() || (row.isWaiting() && !row.error().isEmpty()));
  }

  /// Returns the current task of each slot. A task on a node that is down or removed is left out,
  /// unless the service is replicated and the task cannot move to another node.
  public static List<TaskHealth> currentTasks(ServiceHealth health) {
    boolean isReplicated = health.service().spec().mode().isReplicated();
    return health.tasks().stream()
        .filter(row -> row.isCurrent() && (!row.isLost() || (isReplicated && row.isStranded())))
        .toList();
  }

  /// Judges a job. A job without a schedule succeeds when it completes. A change of a scheduled job
  /// starts no run, so the rollout succeeds at once, whatever becomes of the runs. Only the goal
  /// [RolloutGoal#ALL_TASKS] waits for the current run and fails with it.
  private ServiceRollout judgeJob(ServiceRollout rollout, RolloutGoal goal) {
    var schedule = service.scheduleStatus();
    if (schedule.isEmpty()) {
      if (health.hasGivenUp()) {
        return failed(
            rollout,
            "the job failed: " + health.reason(),
            "see `skep service ps %s`".formatted(service.id()));
      }
      boolean isComplete = health.state() == ServiceState.COMPLETE || Rollouts.isStopped(service);
      return inPhase(rollout, isComplete ? RolloutPhase.SUCCEEDED : RolloutPhase.STARTING);
    }
    var status = schedule.get();
    if (goal == RolloutGoal.ALL_TASKS && status.isRunning()) {
      return inPhase(rollout, RolloutPhase.STARTING);
    }
    if (goal != RolloutGoal.ALL_TASKS
        || status.lastRun().isEmpty()
        || status.state() == ScheduleStatus.RunState.COMPLETE) {
      return inPhase(rollout, RolloutPhase.SUCCEEDED);
    }
    return failed(
        rollout,
        (status.state() == ScheduleStatus.RunState.STOPPED
                ? "the job was stopped"
                : "the job failed")
            + (health.reason().isEmpty() ? "" : ": " + health.reason()),
        "see `skep service why %s`".formatted(service.name()));
  }

  /// Returns the rollout in the given phase, with its reason and the start of its monitor time
  /// cleared.
  private static ServiceRollout inPhase(ServiceRollout rollout, RolloutPhase phase) {
    return rollout.withPhase(phase).withStableSince(Optional.empty()).withReason("");
  }

  static ServiceRollout failed(ServiceRollout rollout, String reason, String hint) {
    return ended(rollout, RolloutPhase.FAILED, reason, hint);
  }

  private static ServiceRollout ended(
      ServiceRollout rollout, RolloutPhase phase, String reason, String hint) {
    return inPhase(rollout, phase).withReason(reason).withHint(hint);
  }
}
