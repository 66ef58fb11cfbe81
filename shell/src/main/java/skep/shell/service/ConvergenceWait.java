package skep.shell.service;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.Wait;
import skep.core.deployments.RolloutJudge;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.core.members.ServiceCluster;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.problems.ForeignContainers;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.project.rollout.AwaitedService;
import skep.project.rollout.RolloutWatch;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.project.volume.VolumeClient;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.waits.ClusterWaits;
import skep.text.GoDuration;

/// Waits until one service is what its spec asks for, in Docker's words. Unlike Docker's, this wait
/// ends. If the leader judges the change, it ends with that verdict.
public final class ConvergenceWait {
  public static final Option DETACH =
      Option.flag(
          "--detach", "-d", "Exit immediately instead of waiting for the service to converge");
  public static final Option QUIET = Option.flag("--quiet", "-q", "Suppress progress output");
  public static final Option TIMEOUT =
      Option.value(
          "--timeout",
          "duration",
          "Longest wait; then exit code 5, the work goes on (default 2m0s)");

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  /// A node tries to start a blocked task again within this time.
  private static final Duration NODE_RETRY = Duration.ofSeconds(12);

  private final CommandContext context;
  private final String name;
  private final String id;
  private final RolloutWatch watch;
  private final VisitorWait visitors;
  private final CrashReport crashes;
  private final ProgressScreen screen;
  private final RolloutText text;
  private final Instant began;
  private Optional<String> firstBlockedId = Optional.empty();
  private String lastSaid = "";
  private boolean isRollbackShown;
  private boolean wasStable;

  private ConvergenceWait(
      CommandContext context, Arguments arguments, AwaitedService service, RolloutWatch watch) {
    this.context = context;
    this.name = service.name();
    this.id = service.id();
    this.visitors = new VisitorWait(context, true, arguments.duration("--timeout"));
    this.crashes = new CrashReport(context);
    this.watch = watch;
    this.began = context.pacer().now();
    this.screen =
        new ProgressScreen(
            context.console(), arguments.isOn("--quiet") || context.console().table().isPresent());
    this.text = new RolloutText(context, screen);
  }

  /// A wait with the time limit from the flags.
  public static Wait asLongAs(CommandContext context, Arguments arguments) {
    return new Wait(context.pacer(), timeout(arguments), POLL);
  }

  public static Duration timeout(Arguments arguments) {
    return arguments.duration("--timeout").orElse(DEFAULT_TIMEOUT);
  }

  /// @throws UserError when the update fails or is replaced, or the time is up
  public static Exit run(CommandContext context, Arguments arguments, AwaitedService service) {
    return run(context, arguments, service, RolloutGoal.REPLICAS);
  }

  static Exit run(
      CommandContext context, Arguments arguments, AwaitedService service, RolloutGoal goal) {
    try (var watch =
        service
            .deployment()
            .map(id -> RolloutWatch.ofDeployment(context.api(), context.pacer(), id))
            .orElseGet(() ->
                RolloutWatch.ofServices(context.api(), context.pacer(), List.of(service), goal))) {
      var wait = new ConvergenceWait(context, arguments, service, watch);
      var farewell =
          "Operation continuing in background.\nUse `skep service ps %s` to check progress."
              .formatted(service.id());
      try {
        var exit =
            asLongAs(context, arguments)
                .extendedWhile(wait.visitors::isAhead)
                .until(context, farewell, wait::poll, () -> wait.late(arguments));
        if (exit == Exit.OK) {
          watch.rows().forEach(wait.text::warnOfResult);
          var volumes = new VolumeClient(context);
          volumes.warn(volumes.warnings(service.id()));
        }
        return exit;
      } finally {
        watch.rows().forEach(wait.text::showFailedRun);
      }
    }
  }

  /// The row of this wait's service. A deployment lacks it if the service has not changed.
  private Optional<RolloutRow> own() {
    var rows = watch.rows();
    return rows.stream()
        .filter(row -> row.rollout().id().equals(id))
        .findFirst()
        .or(() -> rows.stream().findFirst());
  }

  private Exit late(Arguments arguments) {
    var last = own().flatMap(RolloutRow::health);
    last.map(RolloutText::errors).orElse(List.of()).forEach(context::warn);
    last.ifPresent(text::sayLastWords);
    var timeout = timeout(arguments);
    var late =
        new UserError(
            Exit.TIMED_OUT,
            "service " + name + " has not converged within " + GoDuration.format(timeout),
            "it continues in background; "
                + RollbackAdvice.addTo(
                    context,
                    last.map(ServiceHealth::service),
                    last.map(RolloutJudge::waysOn)
                        .orElse("look again with: skep service ps " + name)));
    var members = last.filter(health -> ServiceCluster.isMember(health.service()));
    throw members
        .map(health ->
            ClusterWaits.ofServices(context.api(), List.of(health.name()))
                .explained(late, arguments))
        .orElse(late);
  }

  private boolean poll() {
    if (!text.refresh(watch)) {
      return false;
    }
    var row = own().orElseThrow();
    var release = watch.deployment();
    release.ifPresent(visitors::observe);
    release.ifPresent(_ -> watch.rows().forEach(crashes::observe));
    boolean isOpen = release.filter(Deployment::isRunning).isPresent();
    if (row.rollout().phase() == RolloutPhase.SUCCEEDED && isOpen) {
      var verifying = row.rollout().withPhase(RolloutPhase.VERIFYING);
      row = new RolloutRow(verifying.withStableSince(Optional.of(Instant.EPOCH)), row.judge());
    } else if (!row.rollout().phase().isFailure() && !isOpen) {
      release.ifPresent(this::requireSuccess);
    }
    return poll(row, isOpen);
  }

  /// Fails with a release in which the URLs or another service have failed.
  private void requireSuccess(Deployment release) {
    var service = own().flatMap(RolloutRow::health).map(ServiceHealth::service);
    visitors.finish(release, hint -> RollbackAdvice.addTo(context, service, hint));
    if (release.verdict() != DeploymentVerdict.SUCCEEDED) {
      throw new UserError(
          Exit.FAILED,
          "release %d of %s: %s: %s"
              .formatted(release.revision(), release.stack(), release.outcome(), release.reason()),
          RollbackAdvice.addTo(
              context, service, "see `skep releases -p %s`".formatted(release.stack())));
    }
  }

  /// @param isOpen whether the leader's verdict is still to come
  private boolean poll(RolloutRow row, boolean isOpen) {
    var rollout = row.rollout();
    var table = context.console().table();
    table.ifPresent(live -> live.put(RolloutSteps.row(row)));
    if (rollout.phase() == RolloutPhase.REPLACED) {
      throw new UserError(
          Exit.FAILED,
          "this change of %s was replaced before it had succeeded: %s"
              .formatted(name, rollout.reason()),
          "`skep changes %s` shows by whom"
              .formatted(row.health().map(ServiceHealth::name).orElse(name)));
    }
    var health = row.health().orElseThrow();
    var update = health.service().updateStatus();
    var state = health.service().rollout();
    if (!isRollbackShown && state.isRollback() && state.isUpdating()) {
      screen.say("rollback: " + update.get().message());
      isRollbackShown = true;
    }
    text.warnOfOrder(health);
    if (rollout.phase().isFailure() && isOpen) {
      return false;
    } else if (rollout.phase().isFailure()) {
      if (!crashes.hasShown(rollout)) {
        text.explainFailure(row);
      }
      var message = table.isPresent() ? RolloutSteps.failure(row) : rollout.reason();
      var hint = RolloutSteps.hint(context.console(), row);
      throw new UserError(
          Exit.FAILED, message, RollbackAdvice.addTo(context, Optional.of(health.service()), hint));
    }
    if (!rollout.phase().isOver()) {
      requireNotTakenOver(health);
    }
    RolloutText.line(row).ifPresentOrElse(this::sayOnce, () -> show(rollout, health));
    boolean isRolledBack = state.isRollback() && !state.isUpdating() && !state.isPaused();
    if (rollout.phase().isOver() && isRolledBack) {
      screen.say("rollback: " + update.get().message());
    }
    return rollout.phase().isOver();
  }

  /// A report from before this wait may name a container that the user has just removed, so it
  /// counts only when the node has looked again.
  private void requireNotTakenOver(ServiceHealth health) {
    var blocked = ForeignContainers.blockedTask(health);
    var task = Optional.of(blocked.map(row -> row.task().id()).orElse(""));
    firstBlockedId = firstBlockedId.or(() -> task);
    if (blocked.isPresent()
        && (!task.equals(firstBlockedId)
            || context.pacer().now().isAfter(began.plus(NODE_RETRY)))) {
      throw new UserError(
          Exit.FAILED,
          name + " does not start: " + ForeignContainers.cause(blocked.get()),
          "it starts when that container is gone. "
              + ForeignContainers.waysOut(health, blocked.get()));
    }
  }

  private void sayOnce(String line) {
    if (!line.equals(lastSaid)) {
      lastSaid = line;
      screen.say(line);
    }
  }

  private void show(ServiceRollout rollout, ServiceHealth health) {
    var service = health.service();
    if (service.spec().mode().isJob()) {
      screen.show(
          health,
          "job progress: %d out of %d complete".formatted(health.completed(), health.desired()),
          rollout.phase().isOver() ? "job complete" : "");
    } else if (!service.spec().mode().isReplicated() && health.desired() == 0) {
      screen.show(health, "overall progress: waiting for new tasks", "");
    } else {
      screen.show(
          health,
          (service.rollout().isRollback() ? "rolling back update: " : "overall progress: ")
              + "%d out of %d tasks".formatted(health.running(), health.desired()),
          verification(rollout, health));
    }
  }

  /// The last line, in Docker's words.
  private String verification(ServiceRollout rollout, ServiceHealth health) {
    if (rollout.phase().isOver()) {
      var end = health.running() < health.desired() ? "updated" : "converged";
      return "verify: Service %s %s"
          .formatted(rollout.id(), health.state() == ServiceState.COMPLETE ? "completed" : end);
    }
    if (rollout.stableSince().isEmpty()) {
      return wasStable ? "verify: Detected task failure" : "";
    }
    wasStable = true;
    var end = rollout.stableSince().get().plus(RolloutJudge.monitor(health.service(), rollout));
    long seconds = Math.ceilDiv(Duration.between(context.pacer().now(), end).toMillis(), 1000);
    return seconds > 0
        ? "verify: Waiting " + seconds + " seconds to verify that tasks are stable..."
        : "verify: Waiting for the update to complete...";
  }
}
