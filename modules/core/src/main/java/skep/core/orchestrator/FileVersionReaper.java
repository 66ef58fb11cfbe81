package skep.core.orchestrator;

import java.util.Collection;
import java.util.TreeSet;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.model.StoredFile.FileVersion;

/// Deletes earlier data of secrets and configs that no service, no rollback and no task needs.
public final class FileVersionReaper implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var versions = inputs.state().all(FileVersion.KIND);
    if (versions.isEmpty() || inputs.dirty().services().isEmpty()) {
      return Plan.NOTHING;
    }
    var plan = new PlanBuilder();
    var unneeded = unneeded(inputs.state(), versions.keySet());
    for (var version : versions.values()) {
      if (unneeded.contains(version.id())) {
        plan.remove(version.name() + " -> earlier data forgotten", FileVersion.KIND, version.id());
      }
    }
    return plan.plan();
  }

  /// Those of `versionIds` that nothing needs.
  public static Collection<String> unneeded(ClusterState state, Collection<String> versionIds) {
    var left = new TreeSet<>(versionIds);
    state.services().values().stream()
        .flatMap(service -> Revisions.specs(state, service))
        .flatMap(spec -> spec.taskTemplate().containerSpec().files().stream())
        .forEach(use -> left.remove(use.dataId()));
    // Only after an update that followed another one is there anything left to ask tasks for.
    if (!left.isEmpty()) {
      state.tasks().values().stream()
          .filter(task -> !task.state().isTerminal())
          .flatMap(task -> task.spec().containerSpec().files().stream())
          .forEach(use -> left.remove(use.dataId()));
    }
    return left;
  }
}
