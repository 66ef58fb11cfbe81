package skep.core.scheduler;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.TreeMap;
import skep.model.NodeFaults;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Computes what speaks against each node for one group of equal tasks. The scheduler uses a node
/// only if no suitable node has a lower penalty, so a penalty never leaves a task pending.
///
/// A doubt, such as a shortage or too little memory, weighs less than a failure of the task itself.
/// A doubtful node is therefore the last resort, except for the nodes that have just shown that
/// they cannot run the task.
final class NodePenalties {

  private static final int DOUBT = 1;
  private static final int FAILURE = 4;

  /// How long the failures of a service's tasks count against their nodes.
  private static final Duration FAULTY_PERIOD = Duration.ofMinutes(5);

  /// The least difference in free memory for which a killed task moves.
  private static final long CLEARLY_MORE_BYTES = 256 << 20;

  private final SchedulerNodes table;
  private final Task sample;
  private final long limit;

  /// The penalties that all slots share, by node index.
  private final int[] shared;

  /// @param history all tasks of the service
  NodePenalties(SchedulerNodes table, Collection<Task> history, Task sample, Instant now) {
    this.table = table;
    this.sample = sample;
    limit = sample.spec().resources().limits().memoryBytes();
    shared = new int[table.size()];
    for (int index = 0; index < shared.length; index++) {
      var load = table.load(index);
      shared[index] =
          (load.isLastResort(now) ? DOUBT : 0) + (load.memoryBytes() < limit ? DOUBT : 0);
    }
    var failures = new TreeMap<String, Integer>();
    for (var task : history) {
      if (Retry.hasFailed(task)) {
        task.nodeId().ifPresent(id -> failures.merge(id, weight(task, history, now), Integer::sum));
      }
    }
    // The penalty does not grow with the failures, because the node may work again. A slot tries it
    // after one failure on each other node.
    failures.values().removeIf(count -> count < Retry.MANY_FAILURES);
    failures.keySet().forEach(id -> table.index(id).ifPresent(index -> shared[index] = FAILURE));
  }

  /// Returns how many failures `failed` counts as. A node that lacks something which another node
  /// has for this service needs no second failure, whatever the version.
  private int weight(Task failed, Collection<Task> history, Instant now) {
    var age = Duration.between(failed.status().timestamp(), now).abs();
    if (age.compareTo(NodeFaults.RECENT) < 0
        && failed.failedToStart()
        && StatusTexts.concernsOneService(failed.status().err())
        && history.stream().anyMatch(other -> runsInstead(other, failed))) {
      return Retry.MANY_FAILURES;
    }
    boolean counts =
        age.compareTo(FAULTY_PERIOD) < 0
            && failed.specVersion().equals(sample.specVersion())
            && !Retry.isOutOfMemory(failed);
    return counts ? 1 : 0;
  }

  private static boolean runsInstead(Task task, Task failed) {
    return task.state() == TaskState.RUNNING
        && task.slot() == failed.slot()
        && task.specVersion().equals(failed.specVersion())
        && !task.nodeId().equals(failed.nodeId());
  }

  /// Returns the penalties for the slots that have failed as `retry` says, by node index.
  int[] of(Retry retry) {
    var penalties = shared.clone();
    retry
        .failedNodes()
        .forEach(id -> table.index(id).ifPresent(index -> penalties[index] += FAILURE));
    retry.killedOn().flatMap(table::load).ifPresent(host -> addAfterKill(penalties, host));
    return penalties;
  }

  /// Returns the penalties for a task whose node becomes the home of its volume. The task cannot
  /// move later, so a node without room for it is doubtful.
  int[] forNewHome(Retry retry) {
    var penalties = of(retry);
    long claim = table.claim(sample);
    for (int index = 0; index < penalties.length; index++) {
      penalties[index] += table.load(index).unclaimedBytes() < claim ? DOUBT : 0;
    }
    return penalties;
  }

  /// Ranks the nodes with clearly more free memory before `host`, and all others after it, unless
  /// the task was killed at its own limit. A task that leaks memory thus does not tour the swarm.
  private void addAfterKill(int[] penalties, NodeLoad host) {
    long available = host.availableBytes();
    if (limit > 0 && limit <= available) {
      return;
    }
    long wanted = available + Math.max(available / 2, CLEARLY_MORE_BYTES);
    for (int index = 0; index < penalties.length; index++) {
      var load = table.load(index);
      penalties[index] += load.equals(host) ? DOUBT : load.availableBytes() < wanted ? FAILURE : 0;
    }
  }
}
