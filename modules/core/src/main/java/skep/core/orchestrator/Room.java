package skep.core.orchestrator;

import skep.core.store.ClusterState;
import skep.model.Task;

/// What a rollout needs to know of the scheduler.
///
/// An old task may go if its node would accept the new template in its place. That needs no record
/// of which slots had a node, which the task history cannot give reliably.
@FunctionalInterface
public interface Room {
  /// Whether the node of `old` would accept `waiting` once `old` is stopped.
  boolean fitsInPlaceOf(ClusterState state, Task waiting, Task old);
}
