package skep.core.scheduler;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;

/// Nodes to avoid, from the consecutive failures of a slot. The age of a failure does not matter,
/// because the restart delay grows beyond any time limit.
///
/// @param failedNodes a node id for each failure that counts against its node: always when the node
///   could not start the task, and after {@link #MANY_FAILURES} also when the task ran and failed,
///   which is more often the fault of the service
/// @param killedOn the id of the node on which the slot's last task ran out of memory
/// @param turn present when more tasks failed than the history keeps, so the tried nodes are
///   unknown: then the nodes take turns, and this is the number of the attempt
record Retry(List<String> failedNodes, Optional<String> killedOn, OptionalInt turn) {
  static final int MANY_FAILURES = 5;
  static final Retry NONE = new Retry(List.of(), Optional.empty(), OptionalInt.empty());
  private static final Comparator<Task> NEWEST_FIRST =
      Comparator.comparing(Task::createdAt).thenComparing(Task::id).reversed();

  /// Groups tasks of one service and spec version by their nodes to avoid.
  ///
  /// @param history all tasks of the service
  static Map<Retry, List<Task>> divide(List<Task> group, Collection<Task> history) {
    var divided = new LinkedHashMap<Retry, List<Task>>();
    if (group.stream().allMatch(task -> task.attempt() == 0)) {
      divided.put(NONE, group);
      return divided;
    }
    var failed = new TreeMap<Integer, List<Task>>();
    for (var task : history) {
      if (hasFailed(task) && task.specVersion().equals(group.getFirst().specVersion())) {
        failed.computeIfAbsent(task.slot(), absent -> new ArrayList<>()).add(task);
      }
    }
    failed.values().forEach(slot -> slot.sort(NEWEST_FIRST));
    for (var task : group) {
      var retry = of(task.attempt(), failed.getOrDefault(task.slot(), List.of()));
      divided.computeIfAbsent(retry, absent -> new ArrayList<>()).add(task);
    }
    return divided;
  }

  static boolean hasFailed(Task task) {
    return task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED;
  }

  static boolean isOutOfMemory(Task task) {
    return task.status().cause().kind() == CauseKind.OUT_OF_MEMORY;
  }

  /// @param failed tasks of the slot, newest first
  private static Retry of(int attempt, List<Task> failed) {
    var inARow = failed.subList(0, Math.min(attempt, failed.size()));
    var nodes = new ArrayList<String>();
    for (var task : inARow) {
      if (task.state() == TaskState.REJECTED
          || task.status().cause().kind() == CauseKind.NO_SPACE
          || (task.failedToStart() && !StartTimeout.hasData(task.spec()))
          || (attempt >= MANY_FAILURES && !isOutOfMemory(task))) {
        task.nodeId().ifPresent(nodes::add);
      }
    }
    nodes.sort(Comparator.naturalOrder());
    boolean isForgotten = !nodes.isEmpty() && attempt > inARow.size();
    var killedOn = inARow.stream().findFirst().filter(Retry::isOutOfMemory).flatMap(Task::nodeId);
    return new Retry(
        List.copyOf(nodes),
        killedOn,
        isForgotten && killedOn.isEmpty() ? OptionalInt.of(attempt) : OptionalInt.empty());
  }
}
