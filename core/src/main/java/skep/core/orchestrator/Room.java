package skep.core.orchestrator;

import skep.core.store.ClusterState;
import skep.model.Task;

/// What a rollout needs to know of the scheduler.
@FunctionalInterface
public interface Room {
  /// Whether the node of `old` would accept `waiting` once `old` is stopped.
  boolean fitsInPlaceOf(ClusterState state, Task waiting, Task old);
}
