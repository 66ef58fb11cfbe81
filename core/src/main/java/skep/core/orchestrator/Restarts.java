package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.base.Backoff;
import skep.model.ComposeOrder;
import skep.model.ComposeOrder.OrderRole;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// The restart policy: whether a task that ended by itself is replaced, and after which delay.
///
/// Swarm's delay is constant; here it doubles with each consecutive failure, up to five minutes, so
/// a service that cannot start does not use CPU for ever. Exit code 0 is not a failure, so services
/// that exit on purpose keep their exact rhythm. The delay starts over after a task that ran for
/// ten base delays and at least a minute. The run time begins when the leader allowed the task to
/// start; a task that never started has none.
final class Restarts {
  static final Duration MAX_DELAY = Duration.ofMinutes(5);
  private static final Duration LONG_UPTIME = Duration.ofMinutes(1);
  private static final int LONG_UPTIME_DELAYS = 10;

  /// Number of nodes that one slot can try within a minute, at the default delay.
  private static final int MAX_TRIES_PER_DELAY = 12;

  private Restarts() {}

  /// Whether the policy of `ended` allows a new task in its slot. A one-shot that runs once is
  /// replaced only if it did not get to its end.
  ///
  /// @param inSlot all tasks of the slot, including `ended`
  static boolean allows(Service service, Task ended, List<Task> inSlot, Instant now) {
    if (ended.isToStart()) {
      return true; // somebody has asked for its start, and its container was of no use
    }
    if (endedByItself(ended) && ComposeOrder.of(service.spec()).role() == OrderRole.ONCE) {
      return false;
    }
    var policy = ended.spec().restartPolicy();
    boolean allowed =
        switch (policy.condition()) {
          case NONE -> false;
          case ON_FAILURE -> ended.asEnded().state() != TaskState.COMPLETE;
          case ANY -> true;
        };
    if (!allowed || policy.maxAttempts() <= 0 || isInterrupted(ended)) {
      return allowed;
    }
    var window = policy.window().orElse(Duration.ZERO);
    long earlier = 0;
    for (var task : inSlot) {
      boolean isInWindow = window.isZero() || task.status().timestamp().isAfter(now.minus(window));
      if (!task.id().equals(ended.id())
          && isSameSpec(task, ended)
          && endedByItself(task)
          && !isInterrupted(task)
          && isInWindow) {
        earlier++;
      }
    }
    return earlier < policy.maxAttempts();
  }

  /// Time from `now` until the replacement of `ended` may start.
  ///
  /// A rejected task never ran. The cause may be its node, such as a full disk, and another node is
  /// tried next. So the delay doubles only after as many failures as there are nodes.
  ///
  /// @param nodes number of nodes that can run the replacement
  static Duration delay(Task ended, int nodes, Instant now) {
    var base = ended.spec().restartPolicy().delayOrDefault();
    int tries = ended.state() == TaskState.REJECTED ? Math.clamp(nodes, 1, MAX_TRIES_PER_DELAY) : 1;
    int doublings = Math.min(failuresBefore(ended, now) / tries, 30);
    if (ended.state() == TaskState.COMPLETE || base.compareTo(MAX_DELAY) >= 0) {
      return base;
    }
    return Backoff.delay(base, MAX_DELAY, doublings);
  }

  /// When `task` may start; in the past means now. A time beyond the longest delay was written by a
  /// leader with a wrong clock and is ignored.
  static Instant startAfter(Task task, Instant now) {
    var base = task.spec().restartPolicy().delayOrDefault();
    var longest = base.compareTo(MAX_DELAY) > 0 ? base : MAX_DELAY;
    return task.startAfter()
        .filter(start -> !start.isAfter(now.plus(longest)))
        .orElse(Instant.EPOCH);
  }

  /// Number of consecutive failures in the slot, including `ended`.
  static int failures(Task ended, Instant now) {
    return ended.state() == TaskState.COMPLETE
        ? 0
        : failuresBefore(ended, now) + (isInterrupted(ended) ? 0 : 1);
  }

  /// Whether the task was stopped from outside or ended with its host, which is not its failure.
  static boolean isInterrupted(Task task) {
    return task.state() == TaskState.FAILED
        && task.status().cause().kind() == CauseKind.INTERRUPTED;
  }

  /// Number of consecutive failures that a task passes on to its replacement when it moves because
  /// of its node.
  static int failuresBefore(Task task, Instant now) {
    return hasLivedLong(task, now) ? 0 : task.attempt();
  }

  /// A start time in the future was written with a wrong clock; then the replacement gets a short
  /// delay.
  private static boolean hasLivedLong(Task task, Instant now) {
    boolean started =
        task.state() == TaskState.RUNNING
            || task.state() == TaskState.FAILED
            || (task.state() == TaskState.ORPHANED
                && task.status().containerStatus().filter(its -> its.pid() > 0).isPresent());
    var base = task.spec().restartPolicy().delayOrDefault().multipliedBy(LONG_UPTIME_DELAYS);
    var enough = base.compareTo(LONG_UPTIME) > 0 ? base : LONG_UPTIME;
    var start = task.startAfter().orElse(task.createdAt());
    return started
        && task.desiredState() != TaskState.READY
        && (start.isAfter(now) || !start.plus(enough).isAfter(now));
  }

  static boolean endedByItself(Task task) {
    return switch (task.state()) {
      case COMPLETE, FAILED, REJECTED -> true;
      case NEW, PENDING, ASSIGNED, ACCEPTED, PREPARING, READY, STARTING, RUNNING -> false;
      case SHUTDOWN, REMOVE, ORPHANED -> false;
    };
  }

  private static boolean isSameSpec(Task one, Task other) {
    return one.specVersion().equals(other.specVersion());
  }
}
