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
import skep.core.orchestrator.SharedVolumes;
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
import skep.view.CauseText;
import skep.view.ServiceHealth;
import skep.view.ServiceHealth.ServiceState;
import skep.view.TaskHealth;

/// Decides how far the current version of one service has come. Only the tasks count, because the
/// status of an update may be left over from an earlier one.
public final class RolloutJudge {
  /// How long tasks must keep running when the spec has no update monitor (Docker: 5 s).
  private static final Duration DEFAULT_MONITOR = Duration.ofSeconds(1);

  /// The update of a global service never completes while a node is paused.
  private static final Duration HANDOVER_MARGIN = Duration.ofSeconds(10);

  /// How reasons begin that only repeat the phase. Leaders of all versions write these texts.
  private static final Pattern PHASE_IN_REASON =
      Pattern.compile(
          "^(?:"
              + StatusTexts.RESTORED
              + ")?(?:"
              + StatusTexts.ROLLED_BACK
              + "(?:: | due to |$))?"
              + "(?:the job failed: |service (?:update|rollback) paused: )?");

  /// The next step after a dependency has failed.
  public static final String WAY_OUT_OF_HOLD = "run `skep up` to try again";

  /// What counts as a success.
  public enum RolloutGoal {
    /// The current version runs wherever a version ran before.
    VERSION,
    /// The same, or the version that serves during a hold has its replicas.
    REPLICAS,
    /// All tasks of the current version run, and the run of a scheduled job has ended.
    ALL_TASKS
  }

  private final Service service;
  private final RolloutState state;
  private final Collection<Task> tasks;
  private final Function<String, Optional<Node>> nodes;
  private final Instant now;
  private final ServiceHealth health;

  /// @param tasks all of the service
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

  /// Of the tasks of the current version; of a one-shot or a held service, of all tasks.
  public ServiceHealth health() {
    return health;
  }

  /// Of all versions.
  public Collection<Task> tasks() {
    return tasks;
  }

  public static boolean isOneShot(Service service) {
    return ComposeOrder.of(service.spec()).isOneShot() && service.schedule().isEmpty();
  }

  /// How long all tasks of the service have to run. skep's own commands observe a new service as
  /// long as an updated one.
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

  /// The next state of a rollout. One that is over stays as it is.
  public ServiceRollout judge(ServiceRollout rollout, RolloutGoal goal) {
    if (rollout.phase().isOver()) {
      return rollout;
    }
    var next = step(rollout.withIsUpdate(rollout.isUpdate() || state.isUpdating()), goal);
    if (rollout.phase() != RolloutPhase.ROLLING_BACK || next.phase().isFailure()) {
      return next;
    }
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

  /// The reason of a failure, for a sentence that already says what has become of the service.
  public static String cause(ServiceRollout rollout) {
    return PHASE_IN_REASON.matcher(rollout.reason()).replaceFirst("");
  }

  private static boolean hasFailedVisitors(ServiceRollout rollout) {
    return rollout.canary().filter(it -> it.outcome() == CanaryOutcome.FAILED).isPresent()
        || rollout.comparison().filter(Comparison::hasFailed).isPresent();
  }

  /// When the [StartTimeout] ends, while the rollout waits for a task that is not ready.
  Optional<Instant> startDeadline(ServiceRollout rollout) {
    if (rollout.phase().isOver() || health.tasks().stream().noneMatch(TaskHealth::awaitsHealth)) {
      return Optional.empty();
    }
    return rollout.deadline().or(() -> StartTimeout.of(service.labels()).map(now::plus));
  }

  /// When time alone changes the judgement of `rollout`.
  public Optional<Instant> wakeAt(ServiceRollout rollout) {
    return rollout.phase().isOver()
        ? Optional.empty()
        : rollout
            .stableSince()
            .map(
                since -> {
                  var lasted = since.plus(monitor(service, rollout));
                  return lasted.isAfter(now) ? lasted : handedOver(since);
                })
            .filter(now::isBefore);
  }

  private ServiceRollout step(ServiceRollout rollout, RolloutGoal goal) {
    if (ComposeLabels.isCreated(service.labels())) {
      return at(rollout, RolloutPhase.SUCCEEDED);
    }
    if (state instanceof Held(var hold, _)) {
      return held(rollout, hold, goal);
    }
    var earlierRun = tasks.stream().filter(task -> EarlierRuns.isLeftToEnd(service, task, nodes));
    if (earlierRun.findAny().isPresent()) {
      return at(rollout, RolloutPhase.WAITING)
          .withReason("waits for its earlier run to end; `skep up --interrupt` stops that");
    }
    if (isOneShot(service)) {
      return oneShot(rollout);
    }
    var stopped = health.stoppedByHand();
    if (stopped.stream().anyMatch(row -> row.task().version().index() > rollout.since().index())) {
      var hint = "`skep start %s` starts it".formatted(service.name());
      return ended(rollout, RolloutPhase.REPLACED, service.name() + " is stopped", hint);
    }

    if (goal == RolloutGoal.REPLICAS && keepsOldVersion()) {
      return scaled(rollout);
    }
    if (state instanceof Paused(var status, _)) {
      var hint =
          SharedVolumes.servingText(service, tasks, nodes)
              .map(serving -> serving + "; " + waysOn(health))
              .orElse(
                  hasFailedVisitors(rollout)
                      ? "it has data, so it was not taken back"
                      : waysOn(health));
      // Only a cluster's update pauses for a task that still runs after its start timeout.
      var overdue =
          ServiceCluster.isMember(service) ? overdue(rollout) : Optional.<ServiceRollout>empty();
      return overdue.orElseGet(() -> failed(rollout, pauseReason(status), hint));
    }
    return unbound(rollout).or(() -> overdue(rollout)).orElseGet(() -> converging(rollout, goal));
  }

  /// Fails the rollout if the Engine cannot open a port in place, where no other node can help.
  private Optional<ServiceRollout> unbound(ServiceRollout rollout) {
    if (!service.rules().keepsContainer() || health.running() == health.desired()) {
      return Optional.empty();
    }
    return health.tasks().stream()
        .filter(row -> row.isFailed() && row.task().version().index() > rollout.since().index())
        .filter(row -> StatusTexts.isBindFailure(row.error()) && !willRollBack(row))
        .findFirst()
        .map(row -> failed(rollout, row.name() + ": " + row.error(), StatusTexts.FREE_PORT));
  }

  /// Whether the service's replicas get the old version: during a canary, or in a paused update.
  private boolean keepsOldVersion() {
    return service.rules().triesNewVersions()
        && (state.isPaused() || state.canaryText().isPresent())
        && (Rollouts.isStopped(service)
            || tasks.stream().anyMatch(task -> task.isLive() && service.isOutdated(task, nodes)));
  }

  /// A command that only changes the replicas does not wait for the version on trial.
  private ServiceRollout scaled(ServiceRollout rollout) {
    long running =
        tasks.stream()
            .filter(task -> task.isLive() && task.containerState() == TaskState.RUNNING)
            .map(Task::name)
            .distinct()
            .count();
    return at(
        rollout, running == health.desired() ? RolloutPhase.SUCCEEDED : RolloutPhase.STARTING);
  }

  /// A command that left the held template as it was, such as `scale`, does not wait for it.
  private ServiceRollout held(ServiceRollout rollout, DeployHold hold, RolloutGoal goal) {
    if (goal == RolloutGoal.REPLICAS
        && (hold.serving().isPresent() || Rollouts.isStopped(service))) {
      return converging(rollout, goal);
    }
    if (!hold.hasFailed()) {
      return at(rollout, RolloutPhase.WAITING).withReason(hold.message());
    }
    var what =
        health.running() > 0
            ? "the previous version keeps running; the update "
            : "not started: it ";
    return ended(rollout, RolloutPhase.BLOCKED, what + hold.message(), WAY_OUT_OF_HOLD);
  }

  /// The next step for a service that does not converge. Whether a rollback helps is decided with
  /// the swarm's problems.
  public static String waysOn(ServiceHealth health) {
    return waysOn(health.name());
  }

  static String waysOn(String service) {
    return "`skep service why %s` tells more".formatted(service);
  }

  public OneShotProgress oneShotProgress() {
    return OneShotProgress.of(health, nodes);
  }

  private ServiceRollout oneShot(ServiceRollout rollout) {
    var progress = oneShotProgress();
    boolean isExcused =
        service.rollout().isOneShotOfRollback()
            && !progress.isComplete()
            && progress.failed().isPresent();
    if (progress.hasGivenUp() || isExcused) {
      return failed(
          rollout,
          progress.failed().map(RolloutJudge::error).orElse("its task was stopped"),
          "see `skep service logs %s`".formatted(service.name()));
    }
    return at(rollout, progress.isComplete() ? RolloutPhase.SUCCEEDED : RolloutPhase.STARTING);
  }

  private String pauseReason(UpdateStatus update) {
    var cause =
        health.tasks().stream()
            .filter(row -> row.isFailed() && !row.error().isEmpty())
            .findFirst()
            .map(row -> row.name() + " failed: " + error(row))
            .orElse(state.pauseCause());
    return "service %s paused: %s".formatted(update.isRollback() ? "rollback" : "update", cause);
  }

  private static String error(TaskHealth row) {
    return row.error().replaceFirst("^task: ", "");
  }

  /// Fails the rollout if a task exceeds its [StartTimeout], or its `post_start` fails. The
  /// successor of a task that had failed before the rollout gets its own time.
  private Optional<ServiceRollout> overdue(ServiceRollout rollout) {
    return health.tasks().stream()
        .filter(
            row ->
                row.awaitsHealth()
                    || (row.isFailed() && row.task().version().index() > rollout.since().index()))
        .filter(row -> StartTimeout.isExceeded(service, row.task()) || hasFailedHook(row))
        .filter(row -> !willRollBack(row))
        .findFirst()
        .map(
            row ->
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

  private boolean willRollBack(TaskHealth row) {
    return !StartTimeout.hasData(row.task().spec())
        && service.updateRules().failureAction().equals("rollback")
        && state.isUpdating();
  }

  private ServiceRollout converging(ServiceRollout rollout, RolloutGoal goal) {
    var mode = service.spec().mode();
    if (mode.isJob()) {
      return job(rollout, goal);
    }
    if (health.state() == ServiceState.COMPLETE || hasEndedShort(rollout, goal)) {
      return at(rollout, RolloutPhase.SUCCEEDED);
    }
    if (isGivenUp()) {
      return failed(
          rollout,
          "the service failed and is not restarted: " + health.reason(),
          "see `skep service why %s`".formatted(service.name()));
    }
    var message = state.canaryText();
    if (message.isPresent()) {
      return at(rollout, RolloutPhase.CANARY).withReason(message.get());
    }
    // A change that replaces no task leaves stopped ones as they are.
    long settled = health.running() + health.stoppedByHand().size();
    if (settled != health.desired() || (!mode.isReplicated() && health.desired() == 0)) {
      return at(rollout, RolloutPhase.STARTING);
    }
    // A time ahead was written by a leader with a wrong clock.
    var since = rollout.stableSince().filter(time -> !time.isAfter(now)).orElse(now);
    // The update of a `skep up` service can still fail, or has old tasks that serve.
    boolean isCompared = Trials.keepsOldTasks(rollout.comparison(), now);
    boolean isHandingOver =
        service.rules().handsOver()
            && state.isUpdating()
            && (isCompared || now.isBefore(handedOver(since)));
    return now.isBefore(since.plus(monitor(service, rollout))) || isHandingOver
        ? at(rollout, RolloutPhase.VERIFYING).withStableSince(Optional.of(since))
        : at(rollout, RolloutPhase.SUCCEEDED);
  }

  private Instant handedOver(Instant stableSince) {
    return stableSince.plus(service.updateRules().monitorOrDefault()).plus(HANDOVER_MARGIN);
  }

  /// An update that is under way may still bring tasks, by a rollback for example.
  private boolean isGivenUp() {
    return health.state() == ServiceState.FAILING
        && health.tasks().stream().noneMatch(row -> row.task().isLive())
        && !state.isUpdating()
        && service.spec().taskTemplate().restartPolicy().condition() == RestartCondition.NONE;
  }

  /// Whether the update has ended, and the tasks that do not run had no node before it either.
  private boolean hasEndedShort(ServiceRollout rollout, RolloutGoal goal) {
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

  /// The task of each slot that counts.
  public static List<TaskHealth> currentTasks(ServiceHealth health) {
    boolean isReplicated = health.service().spec().mode().isReplicated();
    return health.tasks().stream()
        .filter(row -> row.isCurrent() && (!row.isLost() || (isReplicated && row.isStranded())))
        .toList();
  }

  /// A change of a scheduled job starts no run, so it waits for none and does not fail with one.
  private ServiceRollout job(ServiceRollout rollout, RolloutGoal goal) {
    var schedule = service.scheduleStatus();
    if (schedule.isEmpty()) {
      if (health.hasGivenUp()) {
        return failed(
            rollout,
            "the job failed: " + health.reason(),
            "see `skep service ps %s`".formatted(service.id()));
      }
      boolean isComplete = health.state() == ServiceState.COMPLETE || Rollouts.isStopped(service);
      return at(rollout, isComplete ? RolloutPhase.SUCCEEDED : RolloutPhase.STARTING);
    }
    var status = schedule.get();
    if (goal == RolloutGoal.ALL_TASKS && status.isRunning()) {
      return at(rollout, RolloutPhase.STARTING);
    }
    if (goal != RolloutGoal.ALL_TASKS
        || status.lastRun().isEmpty()
        || status.state() == ScheduleStatus.RunState.COMPLETE) {
      return at(rollout, RolloutPhase.SUCCEEDED);
    }
    return failed(
        rollout,
        (status.state() == ScheduleStatus.RunState.STOPPED
                ? "the job was stopped"
                : "the job failed")
            + (health.reason().isEmpty() ? "" : ": " + health.reason()),
        "see `skep service why %s`".formatted(service.name()));
  }

  private static ServiceRollout at(ServiceRollout rollout, RolloutPhase phase) {
    return rollout.withPhase(phase).withStableSince(Optional.empty()).withReason("");
  }

  static ServiceRollout failed(ServiceRollout rollout, String reason, String hint) {
    return ended(rollout, RolloutPhase.FAILED, reason, hint);
  }

  private static ServiceRollout ended(
      ServiceRollout rollout, RolloutPhase phase, String reason, String hint) {
    return at(rollout, phase).withReason(reason).withHint(hint);
  }
}
