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
/// The last tasks of a version first *linger*: proxies may still ask them for files that another
/// version lacks, until [#LINGER] after their last response. Then these tasks leave the table
/// altogether, and drain like other tasks.
///
/// Soft state: the log records that a task should stop, but not how far the nodes are. A new leader
/// asks all nodes again and restarts the deadline. Runs on the dispatcher's loop.
final class ConnectionDrain {
  /// Longest wait for the responses to HTTP requests.
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  /// A browser gets 5 s to request the files of a page. The rest is a margin for network delay.
  static final Duration LINGER = Duration.ofMillis(5_500);

  private final IngressFeed feed;
  private final TreeMap<String, Hold> holds = new TreeMap<>();

  /// @param versions of the first tables without the task
  /// @param sinceNanos when its stop was first seen
  /// @param removedNanos when no node sent it anything any more, or the deadline passed
  /// @param idleNanos when the task, after that removal, had responded to its last request
  private record Hold(
      Task task,
      Versions versions,
      long sinceNanos,
      Optional<Long> removedNanos,
      Optional<Long> idleNanos,
      Phase phase) {

    String nodeId() {
      return task.nodeId().orElse("");
    }

    /// Returns when the current phase ends, unless a node's report changes the hold first.
    long endNanos(Timeouts timeouts) {
      if (removedNanos.isEmpty()) {
        return sinceNanos + timeouts.deadline().toNanos();
      }
      if (idleNanos.isEmpty()) {
        return removedNanos.get() + RESPONSE_TIMEOUT.toNanos();
      }
      return phase == Phase.LINGERING
          ? idleNanos.get() + LINGER.toNanos()
          : removedNanos.get() + timeouts.grace().toNanos();
    }
  }

  private enum Phase {
    LINGERING,
    DRAINING,
    RELEASED
  }

  /// Versions of the two tables that lead to tasks.
  record Versions(long ingress, long overlay) {
    boolean reach(Versions wanted) {
      return ingress >= wanted.ingress && overlay >= wanted.overlay;
    }
  }

  /// Limits for waiting.
  record Timeouts(Duration deadline, Duration grace) {}

  /// A task that has to pass through [#shown] again, because it may stop or has finished lingering.
  record Released(String nodeId, String taskId) {}

  ConnectionDrain(IngressFeed feed) {
    this.feed = feed;
  }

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
    var hold = holds.computeIfAbsent(task.id(), _ -> begin(task, versions, nowNanos));
    return hold.phase() == Phase.RELEASED ? task : task.withDesiredState(TaskState.RUNNING);
  }

  private Hold begin(Task task, Versions versions, long nowNanos) {
    var phase = feed.offersFilesOf(task.id()) ? Phase.LINGERING : Phase.DRAINING;
    if (phase == Phase.DRAINING) {
      // Keep the task from starting to linger later, when the last task of its version leaves.
      feed.dismiss(task);
    }
    return new Hold(task, versions, nowNanos, Optional.empty(), Optional.empty(), phase);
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
    for (var hold : List.copyOf(holds.values())) {
      if (hold.phase() == Phase.RELEASED) {
        continue;
      }
      var task = hold.task();
      boolean isRemoved =
          served.reach(hold.versions())
              || nowNanos - hold.sinceNanos() >= timeouts.deadline().toNanos();
      // A node that was Down and is back has not reported its version: start from the beginning.
      Optional<Long> removed =
          isRemoved ? hold.removedNanos().or(() -> Optional.of(nowNanos)) : Optional.empty();
      boolean isIdle = isRemoved && !awaited.contains(task.id());
      Optional<Long> idle =
          isIdle ? hold.idleNanos().or(() -> Optional.of(nowNanos)) : Optional.empty();
      var next = new Hold(task, hold.versions(), hold.sinceNanos(), removed, idle, hold.phase());
      boolean isOver = isRemoved && nowNanos - next.endNanos(timeouts) >= 0;
      if (hold.phase() == Phase.LINGERING
          && ((isOver && isIdle) || !feed.offersFilesOf(task.id()))) {
        // The next call of shown begins a new hold, which waits for a table without the task.
        holds.remove(task.id());
      } else if (isOver) {
        holds.put(
            task.id(),
            new Hold(task, hold.versions(), hold.sinceNanos(), removed, idle, Phase.RELEASED));
      } else {
        holds.put(task.id(), next);
        continue;
      }
      feed.dismiss(task);
      released.add(new Released(hold.nodeId(), task.id()));
    }
    return released;
  }

  /// When to call [#release] again if no report arrives; empty if no task waits.
  Optional<Duration> nextCheck(Timeouts timeouts, long nowNanos) {
    return holds.values().stream()
        .filter(hold -> hold.phase() != Phase.RELEASED)
        .map(hold -> Duration.ofNanos(Math.max(0, hold.endNanos(timeouts) - nowNanos)))
        .min(Duration::compareTo);
  }
}
