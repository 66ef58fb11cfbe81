package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.ContainerUse;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.TaskOrders;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// Follows the [HealthOrder] for a task that has been healthy: reports when it turns unhealthy or
/// recovers, and hides that from [AgentReconciler] until the task is to be replaced. Without input
/// or output; owned by the loop.
final class LaterHealth {
  /// Docker's default for both interval and timeout.
  private static final Duration DEFAULT_TIME = Duration.ofSeconds(30);

  private static final int DEFAULT_RETRIES = 3;

  /// Each report is a log entry. So after this many lapses in a row, a recovery is reported ever
  /// later.
  private static final int FREE_LAPSES = 3;

  private static final Duration PAUSE_STEP = Duration.ofSeconds(10);
  private static final Duration PAUSE_MAX = Duration.ofMinutes(2);

  /// Lapses that are further apart are not in a row.
  private static final Duration QUIET = Duration.ofMinutes(10);

  private Optional<HealthOrder> order = Optional.empty();
  private boolean isAssigned;

  /// Whether the time to recover begins again at the next step.
  private boolean isExcused;

  private Instant excusedAt = Instant.EPOCH;
  private Instant lapsedAt = Instant.EPOCH;
  private int lapses;
  private boolean isGivenUp;

  void assigned(Task task, TaskOrders orders) {
    // An agent that finds a running task does not know what has happened to it lately.
    isExcused |= isKept() || (!isAssigned && task.state() == TaskState.RUNNING);
    isAssigned = true;
    order = orders.health();
  }

  /// A dependency may have gone with the leader, and nobody would create a successor.
  void leaderLost() {
    order = order.map(_ -> HealthOrder.KEEP);
  }

  private boolean isKept() {
    return order.equals(Optional.of(HealthOrder.KEEP));
  }

  /// The status to report now, if any.
  Optional<TaskStatus> report(Observation seen, Instant now) {
    if (isExcused) {
      isExcused = false;
      excusedAt = now;
    }
    var status = seen.status();
    var container = seen.container().filter(found -> found.phase() == Phase.RUNNING);
    if (status.state() != TaskState.RUNNING || container.isEmpty() || seen.running().isPresent()) {
      return Optional.empty();
    }
    var health = container.get().health();
    isGivenUp &= health != Health.HEALTHY;
    if (status.unhealthy().isEmpty() && health == Health.UNHEALTHY && order.isPresent()) {
      lapses = now.isAfter(lapsedAt.plus(QUIET)) ? 1 : lapses + 1;
      lapsedAt = now;
      var check = container.get().failedCheck();
      return with(status, Optional.of(check.isEmpty() ? "health check failed" : check));
    }
    return status.unhealthy().isPresent() && health == Health.HEALTHY && !isPausing(now)
        ? with(status, Optional.empty())
        : Optional.empty();
  }

  private boolean isPausing(Instant now) {
    var pause = PAUSE_STEP.multipliedBy(Math.max(0, lapses - FREE_LAPSES));
    var elapsed = Duration.between(lapsedAt, now).abs();
    return elapsed.compareTo(pause) < 0 && elapsed.compareTo(PAUSE_MAX) < 0;
  }

  private static Optional<TaskStatus> with(TaskStatus status, Optional<String> check) {
    return status
        .containerStatus()
        .map(container -> status.withContainerStatus(Optional.of(container.withUnhealthy(check))));
  }

  /// The observation for the reconciler. A task that is left running is not stopped, and if it
  /// exits, its own exit code counts.
  Observation shown(Observation seen) {
    if (order.isEmpty() || isGivenUp || seen.status().state() != TaskState.RUNNING) {
      return seen;
    }
    return seen.withContainer(seen.container().map(found -> found.withHealth(Health.NONE)))
        .withIsUnhealthy(false);
  }

  /// Whether only the container's use and the time to recover keep the task from being replaced.
  boolean mayGiveUp(Observation seen) {
    return order.equals(Optional.of(HealthOrder.REPLACE))
        && !isGivenUp
        && seen.container()
            .filter(found -> found.phase() == Phase.RUNNING && found.health() == Health.UNHEALTHY)
            .isPresent();
  }

  /// Gives the task up, unless it is in use or still has time to recover.
  void judge(Task task, Observation seen, ContainerUse use, Instant now) {
    use.idle().map(now::minus).filter(excusedAt::isBefore).ifPresent(end -> excusedAt = end);
    var time = recoveryTime(use.check().or(task.spec().containerSpec()::healthcheck));
    isGivenUp |= mayGiveUp(seen) && !isExcused && !now.isBefore(excusedAt.plus(time));
  }

  /// As long as the check may take to call a healthy container unhealthy.
  private static Duration recoveryTime(Optional<HealthConfig> check) {
    int retries =
        check.map(HealthConfig::retries).filter(count -> count > 0).orElse(DEFAULT_RETRIES);
    return orDefault(check.flatMap(HealthConfig::interval))
        .plus(orDefault(check.flatMap(HealthConfig::timeout)))
        .multipliedBy(retries);
  }

  private static Duration orDefault(Optional<Duration> time) {
    return time.filter(Duration::isPositive).orElse(DEFAULT_TIME);
  }
}
