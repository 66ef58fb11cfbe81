package skep.core.scheduler;

import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import skep.core.store.ClusterState;
import skep.core.store.NodeReservations;
import skep.model.Task;
import skep.spec.SoftMemoryLimit;

/// All nodes during one pass, in id order. Built once per pass, so that placing scans an array
/// instead of searching maps.
final class SchedulerNodes {
  private final ClusterState state;

  private final NodeLoad[] loads;
  private final Map<String, Integer> indexes;

  SchedulerNodes(ClusterState state) {
    this.state = state;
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
    for (var service : state.services().values()) {
      if (SoftMemoryLimit.of(service.labels()) > 0) {
        state.tasksOfService(service.id()).values().stream()
            .filter(Task::isLive)
            .forEach(this::claimSoftLimit);
      }
    }
  }

  /// Corrects a stored claim, which follows from the task alone, by its service's soft limit.
  private void claimSoftLimit(Task task) {
    long stored = NodeReservations.claim(task.spec().memoryEstimate());
    task.nodeId().flatMap(this::load).ifPresent(load -> load.claim(claim(task) - stored));
  }

  /// Returns the memory by which `task` counts. Compose's `mem_reservation` is the best estimate.
  long claim(Task task) {
    long soft =
        state.service(task.serviceId()).map(it -> SoftMemoryLimit.of(it.labels())).orElse(0L);
    return NodeReservations.claim(soft > 0 ? soft : task.spec().memoryEstimate());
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
    return index(nodeId).map(index -> loads[index]);
  }

  Optional<Integer> index(String nodeId) {
    return Optional.ofNullable(indexes.get(nodeId));
  }

  /// Counts the live tasks of another service on every node.
  void count(Collection<Task> tasksOfService) {
    for (var load : loads) {
      load.resetServiceTasks();
    }
    var newest = new TreeMap<Integer, Instant>();
    var live = tasksOfService.stream().filter(Task::isLive).toList();
    live.forEach(task ->
        newest.merge(task.slot(), task.createdAt(), BinaryOperator.maxBy(Instant::compareTo)));
    for (var task : live) {
      boolean isLeaving = task.slot() > 0 && !task.createdAt().equals(newest.get(task.slot()));
      task.nodeId()
          .flatMap(this::load)
          .ifPresent(isLeaving ? NodeLoad::addLeavingTask : NodeLoad::addServiceTask);
    }
  }
}
