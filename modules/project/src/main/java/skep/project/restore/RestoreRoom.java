package skep.project.restore;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.common.NodesApi;
import skep.common.ProjectContext;
import skep.common.TasksApi;
import skep.model.Node;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.project.restore.RestorePlan.FoundSnapshot;

/// The room that the nodes have for restored volumes and their services. It only ranks nodes,
/// because sizes are estimates, and a restore must not be refused for an estimate.
///
/// @param specs the project's services, by name
/// @param tasks all tasks of the swarm
/// @param freeBytes the free space of Docker's disk, by the names of the nodes that report it
record RestoreRoom(Map<String, ServiceSpec> specs, List<Task> tasks, Map<String, Long> freeBytes) {

  /// What a node lacks, from the least to the most severe.
  enum Shortage {
    NONE,
    /// Other tasks have claimed the memory that the services need.
    UNCLAIMED_MEMORY,
    /// The node is smaller than the memory limit of a service.
    TOTAL_MEMORY,
    /// The node reports a nearly full disk.
    FULL_DISK,
    /// The restored files do not fit.
    DISK_SPACE
  }

  /// Measures the nodes, unless `snapshots` leave no choice between them.
  static RestoreRoom read(
      ProjectContext context, Map<String, ServiceSpec> specs, List<FoundSnapshot> snapshots) {
    var free = new TreeMap<String, Long>();
    if (snapshots.stream().allMatch(found -> found.nodes().size() < 2)) {
      return new RestoreRoom(specs, List.of(), free);
    }
    for (var disks : context.get(NodesApi.disks(Optional.empty()))) {
      disks.docker().ifPresent(disk -> free.put(disks.node(), disk.free()));
    }
    return new RestoreRoom(specs, context.get(TasksApi.list()), free);
  }

  /// @param services all services that the node would have to run for their volumes
  /// @param restoredBytes the size of all files that would be restored on the node
  Shortage shortage(Node node, Set<String> services, long restoredBytes) {
    if (freeBytes.getOrDefault(node.name(), Long.MAX_VALUE) < restoredBytes) {
      return Shortage.DISK_SPACE;
    } else if (node.description().fullDisk().isPresent()) {
      return Shortage.FULL_DISK;
    }
    long needed = 0;
    for (var spec : specs.values().stream().filter(it -> services.contains(it.name())).toList()) {
      var template = spec.taskTemplate();
      if (template.resources().limits().memoryBytes() > memory(node)) {
        return Shortage.TOTAL_MEMORY;
      } else if (tasksOn(node).noneMatch(task -> task.serviceName().equals(spec.name()))) {
        needed += template.memoryEstimate();
      }
    }
    return needed > unclaimedMemory(node) ? Shortage.UNCLAIMED_MEMORY : Shortage.NONE;
  }

  long unclaimedMemory(Node node) {
    return memory(node) - tasksOn(node).mapToLong(task -> task.spec().memoryEstimate()).sum();
  }

  private static long memory(Node node) {
    return node.description().resources().memoryBytes();
  }

  private Stream<Task> tasksOn(Node node) {
    return tasks.stream()
        .filter(task -> task.isLive() && task.nodeId().equals(Optional.of(node.id())));
  }
}
