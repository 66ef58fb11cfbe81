package skep.core.upgrade;

import skep.core.store.ClusterState;
import skep.model.Task;
import skep.model.TaskSpec.ResourceLimits;
import skep.spec.SoftMemoryLimit;

/// An earlier version of `up` turned `mem_reservation` into a reservation, although it is only a
/// soft limit. The stored specs keep that reservation, and the scheduler ignores it.
public final class EarlierReservations {
  private EarlierReservations() {}

  /// The task's reservations, without the memory that was reserved for its soft limit.
  public static ResourceLimits withoutSoftLimit(ClusterState state, Task task) {
    var all = task.spec().resources().reservations();
    return all.memoryBytes() > 0
            && state
                .service(task.serviceId())
                .filter(service -> SoftMemoryLimit.of(service.labels()) == all.memoryBytes())
                .isPresent()
        ? new ResourceLimits(all.nanoCpus(), 0, all.pids(), all.generic())
        : all;
  }
}
