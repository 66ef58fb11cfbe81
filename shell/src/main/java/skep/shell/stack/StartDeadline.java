package skep.shell.stack;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.CanaryProgress;
import skep.model.Task.TaskState;
import skep.spec.StartTimeout;

/// When `up` without `--timeout` stops waiting: not while a task is within its [StartTimeout]. When
/// that task runs, the usual time begins again, for the services that waited for it. It also begins
/// again whenever the download of an image advances. A crash loop gains nothing: each slot renews
/// the time for one start and a few downloads, and tasks that start too late do not count.
final class StartDeadline {
  /// Time for a node to report that the timeout has passed.
  private static final Duration REPORT_MARGIN = Duration.ofMinutes(1);

  /// A download that always fails near its end must not extend the wait for ever.
  private static final int DOWNLOADS_PER_SLOT = 3;

  private final Duration usual;
  private Instant deadline;

  /// When each task was first seen starting, by its id.
  private final Map<String, Instant> starts = new HashMap<>();

  /// Until when the starting tasks of each service may take, by its id.
  private final Map<String, Instant> awaited = new HashMap<>();

  private final Set<String> renewedSlots = new HashSet<>();

  /// When each canary was first seen running, by its start.
  private final Map<Instant, Instant> canaries = new HashMap<>();

  private Instant canariesUntil = Instant.EPOCH;

  /// The last message of each task that was seen preparing, by its id.
  private final Map<String, String> messages = new HashMap<>();

  /// The ids of the tasks whose downloads count, by slot.
  private final Map<String, Set<String>> downloads = new HashMap<>();

  StartDeadline(Instant now, Duration usual) {
    this.usual = usual;
    this.deadline = now.plus(usual);
  }

  void observe(ServiceHealth health, Instant now) {
    awaited.remove(health.service().id());
    for (var row : health.tasks()) {
      if (hasAdvanced(row)) {
        deadline = now.plus(usual);
      }
    }
    StartTimeout.of(health.service().labels())
        .ifPresent(timeout -> health.tasks().forEach(row -> observe(row, timeout, now)));
  }

  /// The usual time begins again when a canary ends.
  void observe(CanaryProgress canary, Instant now) {
    if (canary.isOpen() && canary.startedAt().isPresent()) {
      // By this machine's clock, which may differ from the leader's.
      var end =
          canaries
              .computeIfAbsent(canary.startedAt().get(), _ -> now)
              .plus(canary.rule().duration());
      canariesUntil = Collections.max(List.of(canariesUntil, end.plus(usual)));
    }
  }

  private void observe(TaskHealth row, Duration timeout, Instant now) {
    var task = row.task();
    if (row.isRunning() && starts.containsKey(task.id()) && renewedSlots.add(row.name())) {
      deadline = now.plus(usual);
    } else if (task.state() == TaskState.STARTING && task.isLive() && !row.isLost()) {
      if (now.isBefore(deadline)) {
        starts.putIfAbsent(task.id(), now);
      }
      var start = starts.get(task.id());
      if (start != null) {
        var end = start.plus(timeout).plus(REPORT_MARGIN);
        awaited.merge(task.serviceId(), end, (one, other) -> one.isAfter(other) ? one : other);
      }
    }
  }

  /// A node changes the message of a preparing task only when it gets further.
  private boolean hasAdvanced(TaskHealth row) {
    var task = row.task();
    if (task.state() != TaskState.PREPARING || !task.isLive()) {
      return false;
    }
    var before = messages.put(task.id(), task.status().message());
    if (before == null || before.equals(task.status().message())) {
      return false;
    }
    var counted = downloads.computeIfAbsent(row.name(), _ -> new HashSet<>());
    if (counted.size() < DOWNLOADS_PER_SLOT) {
      counted.add(task.id());
    }
    return counted.contains(task.id());
  }

  /// Stops waiting for a service that has failed.
  void forget(String serviceId) {
    awaited.remove(serviceId);
  }

  boolean isAhead(Instant now) {
    return now.isBefore(deadline)
        || now.isBefore(canariesUntil)
        || awaited.values().stream().anyMatch(now::isBefore);
  }
}
