package skep.orchestrator;

import skep.model.Task;
import skep.store.ClusterState;

/// What a rollout needs to know of the scheduler.
@FunctionalInterface
public interface Room {
  /// Whether the node of `old` would accept `waiting` once `old` is stopped.
  boolean fitsInPlaceOf(ClusterState state, Task waiting, Task old);
}
