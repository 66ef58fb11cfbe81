package skep.core.orchestrator;

import java.util.Comparator;
import java.util.List;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.volumes.LastNodes;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterObject.Version;
import skep.model.SlotNodes;

/// Stores the last node of slots that leave data there without a home, see {@link LastNodes}.
public final class SlotNodesReconciler implements Reconciler {
  /// Number of removed services whose nodes are remembered.
  private static final int REMOVED_MAX = 200;

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    var state = inputs.state();
    var facts = new VolumeFacts(state);
    boolean isAnyNew = false;
    for (var id : inputs.dirty().services()) {
      var service = state.service(id).filter(each -> LastNodes.matter(facts, each));
      if (service.isEmpty()) {
        continue;
      }
      var name = service.get().name();
      var stored = state.object(SlotNodes.KIND, name).map(SlotNodes::slots).orElse(List.of());
      var slots = List.copyOf(LastNodes.of(facts, service.get(), inputs.now()).values());
      if (!slots.equals(stored)) {
        plan.put(
            name + " -> nodes remembered", new SlotNodes(name, Version.NONE, inputs.now(), slots));
        isAnyNew |= stored.isEmpty();
      }
    }
    if (isAnyNew) {
      state.all(SlotNodes.KIND).values().stream()
          .filter(stored -> !state.serviceIds().containsKey(stored.id()))
          .sorted(Comparator.comparing(SlotNodes::updatedAt).reversed())
          .skip(REMOVED_MAX)
          .forEach(old -> plan.remove(old.id() + " -> nodes forgotten", SlotNodes.KIND, old.id()));
    }
    return plan.plan();
  }
}
