package skep.core.orchestrator;

import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import skep.core.store.ClusterState;
import skep.model.Service;

/// Compares the actual with the desired state of the changed part of the cluster and decides what
/// to change. Pure: the same inputs give an equal plan.
@FunctionalInterface
public interface Reconciler {
  Plan reconcile(Inputs inputs);

  /// The inputs of a reconciler.
  ///
  /// @param state as last committed, with the decisions of earlier reconcilers in this pass
  /// @param dirty what changed since the last pass, or is due
  /// @param now the leader's wall clock at the start of the pass
  /// @param ids new object ids
  record Inputs(ClusterState state, Dirty dirty, Instant now, Supplier<String> ids) {
    /// The dirty services that still exist.
    public List<Service> dirtyServices() {
      return dirty.services().stream().flatMap(id -> state.service(id).stream()).toList();
    }
  }
}
