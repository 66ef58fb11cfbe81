package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.core.orchestrator.TaskOrders;
import skep.core.store.TaskReason;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;
import skep.text.GoDuration;

/// What a task of `skep up` reports until it is healthy for the first time, see [StartTimeout].
/// Pure. The time counts from the container's start, so a restart of the agent changes nothing.
final class FirstHealth {
  /// Each report is a log entry, and a check's output may differ each time. So the pause between
  /// two reports is a quarter of the container's age, within these bounds.
  private static final Duration PAUSE_MIN = Duration.ofSeconds(10);

  private static final Duration PAUSE_MAX = Duration.ofMinutes(10);

  private FirstHealth() {}

  /// Whether failed health checks do not stop the task: it has never been healthy.
  static boolean isAwaited(Task task, TaskStatus status) {
    return status.state() == TaskState.STARTING && task.rules().waitsForHealth();
  }

  /// Whether the status's error comes from [#report].
  static boolean isReportedIn(TaskStatus status) {
    var kind = status.cause().kind();
    return kind == CauseKind.NOT_HEALTHY_YET || kind == CauseKind.START_TIMEOUT;
  }

  /// Whether the task is to be stopped and fail. The status says so before the stop, so that a
  /// restarted agent knows why the container has exited.
  static boolean isGivenUp(Task task, TaskStatus status) {
    return status.cause().kind() == CauseKind.START_TIMEOUT && !StartTimeout.hasData(task.spec());
  }

  /// The reason to report now, if any.
  static Optional<TaskReason> report(
      Task task, TaskOrders orders, Observation seen, TaskContainer container, Instant now) {
    var status = seen.status();
    var start =
        container.changedAt().isAfter(Instant.EPOCH) ? container.changedAt() : status.timestamp();
    var age = Duration.between(start, now);
    var reason = reason(task, container, age, ProbeRunner.isPortMissing(orders, seen));
    boolean isNews =
        reason.cause().equals(status.cause())
            ? !reason.text().equals(status.err()) && !isPausing(seen.reportedAt(), age, now)
            : !reason.equals(TaskReason.NONE) || isReportedIn(status);
    return isNews || isStartUnknown(task, status, container)
        ? Optional.of(reason)
        : Optional.empty();
  }

  /// In place, `compose up -d` ends when it learns that the container runs, as under Compose. The
  /// first check may be half a minute away.
  private static boolean isStartUnknown(Task task, TaskStatus status, TaskContainer container) {
    return task.rules().keepsContainer()
        && container.pid() > 0
        && status.containerStatus().filter(known -> known.pid() > 0).isEmpty();
  }

  private static TaskReason reason(
      Task task, TaskContainer container, Duration age, boolean isPortMissing) {
    var state = isPortMissing ? "not ready" : "not healthy";
    var check = container.failedCheck();
    var timeout = StartTimeout.of(task.serviceLabels()).orElseThrow();
    if (age.compareTo(timeout) >= 0) {
      var time = GoDuration.format(timeout);
      var text = state + " within " + time + (check.isEmpty() ? "" : ": " + check);
      return TaskReason.of(CauseKind.START_TIMEOUT, text, time);
    }
    if (check.isEmpty()) {
      return TaskReason.NONE;
    }
    var text = state + " yet: " + check;
    return container.health() == TaskContainer.Health.UNHEALTHY
        ? TaskReason.of(
            CauseKind.NOT_HEALTHY_YET, text + StatusTexts.NO_RETRIES_LEFT, TaskCause.RETRIES_USED)
        : TaskReason.of(CauseKind.NOT_HEALTHY_YET, text);
  }

  private static boolean isPausing(Instant reportedAt, Duration age, Instant now) {
    long pause = Math.clamp(age.toSeconds() / 4, PAUSE_MIN.toSeconds(), PAUSE_MAX.toSeconds());
    return Duration.between(reportedAt, now).abs().toSeconds() < pause;
  }
}
