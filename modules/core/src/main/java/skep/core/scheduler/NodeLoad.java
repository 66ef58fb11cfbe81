package skep.core.scheduler;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.core.store.NodeReservations;
import skep.core.store.TaskSize;
import skep.model.GenericResource;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.PortConfig;
import skep.model.Task;

/// A node with its tasks and reservations, including placements of the current pass. Mutable; used
/// for one pass.
final class NodeLoad {
  private final Node node;
  private final NodeReservations stored;
  private final boolean isOpen;
  private final long freeNanoCpusBefore;
  private final long freeMemoryBytesBefore;
  private final List<PortConfig> placedPorts = new ArrayList<>();
  private int placed;
  private long placedBytes;
  private long placedNanoCpus;
  private long placedMemoryBytes;
  private List<GenericResource> freeGeneric;
  private int serviceTasks;

  NodeLoad(Node node, NodeReservations stored) {
    this.node = node;
    this.stored = stored;
    var all = node.description().resources();
    isOpen = NodeAbility.of(node).takesWork() && node.takesOwnTasks();
    freeNanoCpusBefore = all.nanoCpus() - stored.reservedNanoCpus();
    freeMemoryBytesBefore = all.memoryBytes() - stored.reservedMemoryBytes();
    freeGeneric =
        GenericResource.without(
            all.generic(), stored.generic().values().stream().flatMap(List::stream).toList());
  }

  Node node() {
    return node;
  }

  /// Whether the node takes work, and is active or rebooting.
  boolean isOpen() {
    return isOpen;
  }

  boolean isLastResort() {
    return NodeAbility.of(node) == NodeAbility.DISK_FULL;
  }

  /// Number of live tasks of all services.
  int tasks() {
    return stored.tasks() + placed;
  }

  /// Size of the live tasks of all services.
  long taskBytes() {
    return stored.taskBytes() + placedBytes;
  }

  /// Number of live tasks of the service being placed.
  int serviceTasks() {
    return serviceTasks;
  }

  void resetServiceTasks() {
    serviceTasks = 0;
  }

  void addServiceTask() {
    serviceTasks++;
  }

  long freeNanoCpus() {
    return freeNanoCpusBefore - placedNanoCpus;
  }

  long freeMemoryBytes() {
    return freeMemoryBytesBefore - placedMemoryBytes;
  }

  List<GenericResource> freeGeneric() {
    return freeGeneric;
  }

  boolean isPortUsed(PortConfig port) {
    return Stream.concat(
            stored.hostPorts().values().stream().flatMap(List::stream), placedPorts.stream())
        .anyMatch(port::overlaps);
  }

  /// Places `task` on this node.
  ///
  /// @return the task with its share of the node's generic resources
  Task place(Task task) {
    placed++;
    placedBytes += TaskSize.bytes(task.spec());
    serviceTasks++;
    var reserved = task.spec().resources().reservations();
    placedNanoCpus += reserved.nanoCpus();
    placedMemoryBytes += reserved.memoryBytes();
    placedPorts.addAll(NodeReservations.hostPortsOf(task.endpoint().ports()));
    if (reserved.generic().isEmpty()) {
      return task;
    }
    var taken = GenericResource.take(freeGeneric, reserved.generic()).orElse(List.of());
    take(taken);
    return task.withGenericResources(taken);
  }

  void take(List<GenericResource> taken) {
    freeGeneric = GenericResource.without(freeGeneric, taken);
  }
}
