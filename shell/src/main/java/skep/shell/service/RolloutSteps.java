package skep.shell.service;

import skep.core.deployments.RolloutJudge;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.model.CanaryProgress;
import skep.model.Deployment.RolloutPhase;
import skep.model.RolloutState;
import skep.project.rollout.RolloutWatch.RolloutRow;
import skep.shell.terminal.Console;
import skep.shell.terminal.LiveTable.RowState;
import skep.shell.terminal.LiveTable.TableRow;

/// Words the rollout of a service for the live table, and its failure as one sentence.
public final class RolloutSteps {
  private RolloutSteps() {}

  public static TableRow row(RolloutRow row) {
    var rollout = row.rollout();
    var step =
        switch (rollout.phase()) {
          case WAITING -> "waiting";
          case STARTING ->
              row.health()
                  .filter(health -> rollout.isUpdate() && RolloutText.line(row).isEmpty())
                  .map(health -> health.count() + " updated")
                  .orElse("starting");
          case CANARY -> "canary";
          case VERIFYING -> "observing";
          case ROLLING_BACK -> "rolling back";
          case SUCCEEDED -> "done";
          case FAILED -> "failed";
          case BLOCKED -> "blocked";
          case ROLLED_BACK -> "rolled back";
          case REPLACED -> "replaced";
        };
    var state =
        switch (rollout.phase()) {
          case WAITING -> RowState.WAITING;
          case STARTING, CANARY, VERIFYING -> RowState.ACTIVE;
          case ROLLING_BACK -> RowState.TROUBLED;
          case SUCCEEDED -> RowState.DONE;
          case FAILED, BLOCKED, ROLLED_BACK, REPLACED -> RowState.FAILED;
        };
    return new TableRow(rollout.name(), step, detail(row), rollout.waitsUntil(), state);
  }

  private static String detail(RolloutRow row) {
    var rollout = row.rollout();
    if (rollout.phase().isFailure() || rollout.phase() == RolloutPhase.ROLLING_BACK) {
      return (rollout.isOptional() ? "(not required) " : "") + cause(row);
    }
    var score =
        rollout
            .canary()
            .filter(it -> rollout.phase() == RolloutPhase.CANARY && it.startedAt().isPresent())
            .map(CanaryProgress::counts)
            .map(counts ->
                "%d of %d failed, old tasks %d of %d"
                    .formatted(
                        counts.failed(),
                        counts.requests(),
                        counts.oldFailed(),
                        counts.oldRequests()));
    return score
        .or(() -> RolloutText.download(row))
        .or(() -> RolloutText.line(row))
        .or(() -> RolloutText.doubt(rollout))
        .orElseGet(() -> tasks(row));
  }

  private static String tasks(RolloutRow row) {
    var rollout = row.rollout();
    var health = row.health().orElseThrow();
    if (health.state() == ServiceState.COMPLETE) {
      return "complete";
    }
    var error = RolloutText.obstacle(row);
    if (!error.isEmpty()) {
      return error;
    } else if (health.service().spec().mode().isJob()) {
      return "%d/%d complete".formatted(health.completed(), health.desired());
    }
    boolean isInStep = rollout.isUpdate() && rollout.phase() == RolloutPhase.STARTING;
    return isInStep ? "" : health.count() + " running";
  }

  /// For example `shop_web was rolled back: the canary failed 5 of 7 requests`.
  public static String failure(RolloutRow row) {
    var name = row.rollout().name();
    var paused = row.health().map(it -> it.service().rollout()).filter(RolloutState::isPaused);
    var what =
        switch (row.rollout().phase()) {
          case ROLLED_BACK -> name + " was rolled back";
          case BLOCKED -> name + " is blocked";
          case REPLACED -> name + " was changed by another command";
          default ->
              paused
                  .map(it -> it.isRollback() ? "rollback" : "update")
                  .map(kind -> "the %s of %s is paused".formatted(kind, name))
                  .orElse(name + " failed");
        };
    var cause = cause(row);
    return cause.isEmpty() ? what : what + ": " + cause;
  }

  /// The leader's advice after a failure. A person gets the service's name in place of its id.
  public static String hint(Console console, RolloutRow row) {
    var rollout = row.rollout();
    var name = row.health().map(ServiceHealth::name).orElse(rollout.name());
    return console.isForPerson() ? rollout.hint().replace(rollout.id(), name) : rollout.hint();
  }

  /// Docker's reason for a rollback names only the id of a task, whose error says more.
  private static String cause(RolloutRow row) {
    var cause = RolloutJudge.cause(row.rollout());
    return row.judge().stream()
        .flatMap(judge -> judge.tasks().stream())
        .filter(task -> cause.endsWith(task.id()) && !task.status().err().isEmpty())
        .findFirst()
        .map(task -> "a new task failed: " + row.judge().orElseThrow().errorOf(task))
        .orElse(cause);
  }
}
