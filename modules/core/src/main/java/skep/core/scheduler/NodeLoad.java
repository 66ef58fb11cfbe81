package skep.core.scheduler;

import java.time.Instant;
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
  /// The size that is assumed for a node that has reported none.
  private static final long UNKNOWN_SIZE = 1L << 30;

  /// The [#memoryShare] of a full node.
  private static final double FULL = 1 << 16;

  private final Node node;
  private final NodeReservations stored;
  private final boolean isOpen;
  private final boolean isShort;
  private final long memoryBytes;
  private final long freeNanoCpusBefore;
  private final long freeMemoryBytesBefore;
  private final List<PortConfig> placedPorts = new ArrayList<>();
  private long claimedBytes;
  private long placedBytes;
  private long placedNanoCpus;
  private long placedMemoryBytes;
  private List<GenericResource> freeGeneric;
  private int serviceTasks;
  private int leavingTasks;

  NodeLoad(Node node, NodeReservations stored) {
    this.node = node;
    this.stored = stored;
    var all = node.description().resources();
    isOpen = NodeAbility.of(node).takesWork() && node.takesOwnTasks();
    isShort =
        node.description().fullDisk().isPresent() || !node.description().shortages().isEmpty();
    memoryBytes = all.memoryBytes() > 0 ? all.memoryBytes() : UNKNOWN_SIZE;
    claimedBytes = stored.claimedMemoryBytes();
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

  /// Returns whether the node reports a shortage, has failed to start tasks, or keeps going Down.
  boolean isLastResort(Instant now) {
    var faults = node.faults();
    return isShort
        || (faults.isPresent() && (faults.get().failsStarts(now) || faults.get().isUnstable(now)));
  }

  long memoryBytes() {
    return memoryBytes;
  }

  /// Returns the memory that no task claims, which is negative on an overcommitted node.
  long unclaimedBytes() {
    return memoryBytes - claimedBytes;
  }

  /// Returns the free memory as the node has reported it, or else as the tasks' claims suggest.
  long availableBytes() {
    return node.description().freeMemoryBytes().orElse(Math.max(0, unclaimedBytes()));
  }

  /// Returns the part of the node's memory that would be claimed with `more` bytes, in 65,536ths.
  long memoryShare(long more) {
    return (long) ((claimedBytes + more) * FULL / memoryBytes);
  }

  void claim(long bytes) {
    claimedBytes += bytes;
  }

  /// Size of the live tasks of all services.
  long taskBytes() {
    return stored.taskBytes() + placedBytes;
  }

  /// Number of live tasks of the service being placed.
  int serviceTasks() {
    return serviceTasks;
  }

  /// Returns the [#serviceTasks] without those that a newer task of their slot will replace.
  int stayingTasks() {
    return serviceTasks - leavingTasks;
  }

  void resetServiceTasks() {
    serviceTasks = 0;
    leavingTasks = 0;
  }

  void addLeavingTask() {
    serviceTasks++;
    leavingTasks++;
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
    claim(NodeReservations.claim(task.spec().memoryEstimate()));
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
