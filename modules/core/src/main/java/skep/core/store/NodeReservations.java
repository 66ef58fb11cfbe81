package skep.core.store;

import java.util.List;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;
import skep.model.GenericResource;
import skep.model.PortConfig;
import skep.model.Task;

/// Resources used by the live tasks on one node. Updated with each task, so the scheduler never has
/// to count.
///
/// @param tasks live tasks on the node
/// @param taskBytes their {@link TaskSize}
/// @param byService number of live tasks of each service
/// @param reservedNanoCpus sum of reservations
/// @param reservedMemoryBytes sum of reservations
/// @param claimedMemoryBytes sum of the tasks' [#claim]s
/// @param generic other resources, by the id of the task that has them
/// @param hostPorts numbered host-mode ports, by the id of the task that holds them; a successor
///   that is being prepared has the port of the task that it replaces
public record NodeReservations(
    int tasks,
    long taskBytes,
    PSortedMap<String, Integer> byService,
    long reservedNanoCpus,
    long reservedMemoryBytes,
    long claimedMemoryBytes,
    PSortedMap<String, List<GenericResource>> generic,
    PSortedMap<String, List<PortConfig>> hostPorts) {

  public static final NodeReservations NONE =
      new NodeReservations(0, 0, TreePMap.empty(), 0, 0, 0, TreePMap.empty(), TreePMap.empty());

  /// The memory that is assumed for a task with neither a reservation nor a limit.
  private static final long DEFAULT_CLAIM = 128 << 20;

  /// Keeps sums of absurd limits from overflowing.
  private static final long CLAIM_MAX = 1L << 44;

  /// Returns the bytes of memory by which a task counts when nodes are ranked.
  public static long claim(long estimate) {
    return estimate > 0 ? Math.min(estimate, CLAIM_MAX) : DEFAULT_CLAIM;
  }

  public int tasksOf(String serviceId) {
    return byService.getOrDefault(serviceId, 0);
  }

  /// With one more live task.
  public NodeReservations plus(Task task) {
    return changed(task, 1);
  }

  /// With one live task less.
  public NodeReservations minus(Task task) {
    return changed(task, -1);
  }

  private NodeReservations changed(Task task, int sign) {
    var reserved = task.spec().resources().reservations();
    int ofService = tasksOf(task.serviceId()) + sign;
    var ports = hostPorts;
    var own = hostPortsOf(task.endpoint().ports());
    if (!own.isEmpty() && !task.isStoppedOnPurpose()) {
      ports = sign > 0 ? ports.plus(task.id(), own) : ports.minus(task.id());
    }
    var resources = generic;
    if (!task.genericResources().isEmpty()) {
      resources =
          sign > 0
              ? resources.plus(task.id(), task.genericResources())
              : resources.minus(task.id());
    }
    return new NodeReservations(
        tasks + sign,
        taskBytes + sign * TaskSize.bytes(task.spec()),
        ofService == 0
            ? byService.minus(task.serviceId())
            : byService.plus(task.serviceId(), ofService),
        reservedNanoCpus + sign * reserved.nanoCpus(),
        reservedMemoryBytes + sign * reserved.memoryBytes(),
        claimedMemoryBytes + sign * claim(task.spec().memoryEstimate()),
        resources,
        ports);
  }

  public static List<PortConfig> hostPortsOf(List<PortConfig> ports) {
    return ports.stream().filter(port -> port.isHostMode() && port.publishedPort() != 0).toList();
  }
}
