package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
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
  static final Duration LONG_UPTIME = Duration.ofMinutes(1);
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
      // A user asked to start the task, but its kept container could not be started.
      return true;
    }
    if (endedByItself(ended) && ComposeOrder.of(service.spec()).role() == OrderRole.ONCE) {
      return false;
    }
    return policyAllows(ended, earlierAttempts(ended, inSlot.stream()), now);
  }

  /// @param earlier the [#earlierAttempts]
  static boolean policyAllows(Task ended, Stream<Instant> earlier, Instant now) {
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
    long used =
        Stream.concat(earlier, localAttempts(ended))
            .filter(time -> window.isZero() || time.isAfter(now.minus(window)))
            .count();
    return used < policy.maxAttempts();
  }

  /// When the other tasks of the slot have used up an attempt: by their end, or by a restart on
  /// their node.
  static Stream<Instant> earlierAttempts(Task task, Stream<Task> inSlot) {
    return inSlot
        .filter(other -> !other.id().equals(task.id()) && isSameSpec(other, task))
        .flatMap(other ->
            endedByItself(other) && !isInterrupted(other)
                ? Stream.concat(Stream.of(other.status().timestamp()), localAttempts(other))
                : localAttempts(other));
  }

  private static Stream<Instant> localAttempts(Task task) {
    return task.status().restarts().allTimes().limit(task.spec().restartPolicy().maxAttempts());
  }

  /// Time from `now` until the replacement of `ended` may start.
  ///
  /// A rejected task never ran. The cause may be its node, such as a full disk, and another node is
  /// tried next. So the delay doubles only after as many failures as there are nodes.
  ///
  /// @param nodes number of nodes that can run the replacement
  static Duration delay(Task ended, int nodes, Instant now) {
    int tries = ended.state() == TaskState.REJECTED ? Math.clamp(nodes, 1, MAX_TRIES_PER_DELAY) : 1;
    return doubled(
        ended, ended.state() == TaskState.COMPLETE ? 0 : failuresBefore(ended, now) / tries);
  }

  private static Duration doubled(Task task, int times) {
    var base = task.spec().restartPolicy().delayOrDefault();
    return base.compareTo(MAX_DELAY) >= 0
        ? base
        : Backoff.delay(base, MAX_DELAY, Math.clamp(times, 0, 30));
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
    var restarts = task.status().restarts();
    int failures = restarts.count() > 0 ? restarts.failures() : task.attempt();
    return hasLivedLong(task, now) ? 0 : failures;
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
    var start = lastStart(task);
    return started
        && task.desiredState() != TaskState.READY
        && (start.isAfter(now) || !start.plus(enough).isAfter(now));
  }

  /// When the task was last allowed to start: by the leader, or by its node after the delay.
  private static Instant lastStart(Task task) {
    var restarts = task.status().restarts();
    return restarts
        .lastExitAt()
        .map(exit -> exit.plus(doubled(task, restarts.failures() - 1)))
        .or(task::startAfter)
        .orElse(task.createdAt());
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
