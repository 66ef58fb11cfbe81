package skep.core.scheduler;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.NodeReservations;
import skep.model.Task;

/// All nodes during one pass, in id order. Built once per pass, so that placing scans an array
/// instead of searching maps.
final class SchedulerNodes {
  private static final Duration FAULTY_PERIOD = Duration.ofMinutes(5);

  private final NodeLoad[] loads;
  private final Map<String, Integer> indexes;

  SchedulerNodes(ClusterState state) {
    loads = new NodeLoad[state.nodes().size()];
    indexes = LinkedHashMap.newLinkedHashMap(loads.length);
    state.nodes().keySet().forEach(id -> indexes.put(id, indexes.size()));
    // One walk over each map: a search per node would cost more than the placement.
    var usages = new NodeReservations[loads.length];
    Arrays.fill(usages, NodeReservations.NONE);
    state
        .usage()
        .forEach((id, usage) -> {
          var index = indexes.get(id);
          if (index != null) {
            usages[index] = usage;
          }
        });
    int next = 0;
    for (var node : state.nodes().values()) {
      loads[next] = new NodeLoad(node, usages[next]);
      next++;
    }
  }

  /// Takes the generic resources of a task that this pass has bound to its node.
  void reserve(Task task) {
    var index = indexes.get(task.nodeId().orElse(""));
    if (index != null) {
      loads[index].take(task.genericResources());
    }
  }

  int size() {
    return loads.length;
  }

  NodeLoad load(int index) {
    return loads[index];
  }

  Optional<NodeLoad> load(String nodeId) {
    return Optional.ofNullable(indexes.get(nodeId)).map(index -> loads[index]);
  }

  /// Counts the live tasks of another service on every node.
  void count(Collection<Task> tasksOfService) {
    for (var load : loads) {
      load.resetServiceTasks();
    }
    for (var task : tasksOfService) {
      if (task.isLive() && task.nodeId().isPresent()) {
        var index = indexes.get(task.nodeId().get());
        if (index != null) {
          loads[index].addServiceTask();
        }
      }
    }
  }

  /// By node index: 1 if at least {@link Retry#MANY_FAILURES} tasks of the same kind as `sample`,
  /// in any slot of the service, failed there within {@link #FAULTY_PERIOD}, else 0. It is not
  /// their number, because the node may work again: a slot tries it after one failure on each other
  /// node.
  int[] recentFaults(Collection<Task> tasksOfService, Task sample, Instant now) {
    var failures = new int[loads.length];
    for (var task : tasksOfService) {
      if (Retry.hasFailed(task)
          && task.nodeId().isPresent()
          && task.specVersion().equals(sample.specVersion())
          && Duration.between(task.status().timestamp(), now).abs().compareTo(FAULTY_PERIOD) < 0) {
        var index = indexes.get(task.nodeId().get());
        if (index != null) {
          failures[index]++;
        }
      }
    }
    for (int index = 0; index < failures.length; index++) {
      failures[index] = failures[index] < Retry.MANY_FAILURES ? 0 : 1;
    }
    return failures;
  }

  /// By node index, what speaks against each node: 2 for each of `faults` and `failedNodes`, and 1
  /// for a full disk. So a nearly full node is the last resort, except for those that have just
  /// shown that they cannot take the task.
  int[] penalties(int[] faults, List<String> failedNodes) {
    var sum = new int[faults.length];
    Arrays.setAll(sum, index -> 2 * faults[index] + (loads[index].isLastResort() ? 1 : 0));
    for (var node : failedNodes) {
      var index = indexes.get(node);
      if (index != null) {
        sum[index] += 2;
      }
    }
    return sum;
  }
}
