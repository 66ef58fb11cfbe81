package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import skep.core.routing.IngressRouter;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Delays a task's stop until no node routes new connections to it: until every reachable node
/// serves a table without the task, or the deadline passes, and then for the grace period of open
/// connections and until all HTTP requests are answered. Until then, the task's node is told to
/// keep it running.
///
/// Soft state: the log records that a task should stop, but not how far the nodes are. A new leader
/// asks all nodes again and restarts the deadline. Runs on the dispatcher's loop.
final class ConnectionDrain {
  /// Longest wait for the responses to HTTP requests.
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  private final TreeMap<String, Hold> holds = new TreeMap<>();

  /// @param versions of the first tables without the task
  /// @param sinceNanos when its stop was first seen
  /// @param removedNanos when no node sent it anything any more, or the deadline passed
  private record Hold(
      String nodeId,
      Versions versions,
      long sinceNanos,
      Optional<Long> removedNanos,
      boolean isReleased) {}

  /// Versions of the two tables that lead to tasks.
  record Versions(long ingress, long overlay) {
    boolean reach(Versions wanted) {
      return ingress >= wanted.ingress && overlay >= wanted.overlay;
    }
  }

  /// Limits for waiting.
  record Timeouts(Duration deadline, Duration grace) {}

  /// A task that its node may now stop.
  record Released(String nodeId, String taskId) {}

  void clear() {
    holds.clear();
  }

  /// `task` as its node should see it now.
  ///
  /// @param versions of the tables that are served or on their way; the task is not in them if it
  ///   is to stop
  Task shown(Task task, Versions versions, long nowNanos) {
    boolean isReached =
        IngressRouter.isReached(task)
            || (task.containerState() == TaskState.RUNNING && !task.networks().isEmpty());
    if (task.desiredState().compareTo(TaskState.RUNNING) <= 0 || !isReached) {
      return task;
    }
    var hold =
        holds.computeIfAbsent(
            task.id(),
            _ -> new Hold(task.nodeId().orElse(""), versions, nowNanos, Optional.empty(), false));
    return hold.isReleased() ? task : task.withDesiredState(TaskState.RUNNING);
  }

  /// A node's session begins. Its own connections to its tasks were not waited for while it was
  /// away, so their stops wait from the beginning.
  void returned(String nodeId) {
    holds.values().removeIf(hold -> hold.nodeId().equals(nodeId));
  }

  /// The task has ended or was deleted.
  void forget(String taskId) {
    holds.remove(taskId);
  }

  /// The tasks that may stop now.
  ///
  /// @param served the versions that every node that answers serves at least
  /// @param awaited ids of tasks that still answer HTTP requests
  List<Released> release(Versions served, Set<String> awaited, Timeouts timeouts, long nowNanos) {
    var released = new ArrayList<Released>();
    holds.replaceAll(
        (id, hold) -> {
          if (hold.isReleased()) {
            return hold;
          }
          boolean isRemoved =
              served.reach(hold.versions())
                  || nowNanos - hold.sinceNanos() >= timeouts.deadline().toNanos();
          // A node that was Down and is back has not reported its version: start from the
          // beginning.
          Optional<Long> removed =
              isRemoved ? hold.removedNanos().or(() -> Optional.of(nowNanos)) : Optional.empty();
          var wait = awaited.contains(id) ? RESPONSE_TIMEOUT : timeouts.grace();
          boolean isOver = removed.filter(at -> nowNanos - at >= wait.toNanos()).isPresent();
          if (isOver) {
            released.add(new Released(hold.nodeId(), id));
          }
          return new Hold(hold.nodeId(), hold.versions(), hold.sinceNanos(), removed, isOver);
        });
    return released;
  }

  /// When to call [#release] again if no report arrives; empty if no task waits.
  Optional<Duration> nextCheck(Timeouts timeouts, long nowNanos) {
    return holds.values().stream()
        .filter(hold -> !hold.isReleased())
        .map(
            hold ->
                hold.removedNanos()
                    .map(
                        at -> {
                          long grace = at + timeouts.grace().toNanos();
                          // Afterwards it waits for responses, whose end is reported.
                          return nowNanos - grace < 0 ? grace : at + RESPONSE_TIMEOUT.toNanos();
                        })
                    .orElse(hold.sinceNanos() + timeouts.deadline().toNanos()))
        .min((one, other) -> Long.compare(one - nowNanos, other - nowNanos))
        .map(at -> Duration.ofNanos(Math.max(0, at - nowNanos)));
  }
}
