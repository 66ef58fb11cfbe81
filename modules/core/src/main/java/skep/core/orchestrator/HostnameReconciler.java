package skep.core.orchestrator;

import java.util.Comparator;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.core.store.TaskHostnames;
import skep.model.ClusterObject.Version;
import skep.model.Service;
import skep.model.SlotHostnames;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Keeps the [SlotHostnames] of the services of `skep up`. It runs before tasks are replaced, so a
/// successor gets the name of its predecessor's container.
///
/// A service keeps the record if it loses its mark: a rollback may restore a spec from before it.
public final class HostnameReconciler implements Reconciler {
  /// Number of removed services whose adopted names are remembered.
  private static final int REMOVED_MAX = 200;

  /// The last task of a slot in this order has the name that counts.
  private static final Comparator<Task> BY_RELEVANCE =
      Comparator.comparing((Task task) -> task.isLive() && task.state() == TaskState.RUNNING)
          .thenComparing(Task::createdAt);

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    inputs.dirtyServices().forEach(service -> keep(inputs, service, plan));
    var state = inputs.state();
    if (inputs.dirty().services().stream().anyMatch(id -> state.service(id).isEmpty())) {
      forgetRemoved(state, plan);
    }
    return plan.plan();
  }

  private static void keep(Inputs inputs, Service service, PlanBuilder plan) {
    var state = inputs.state();
    var stored = state.object(SlotHostnames.KIND, service.name());
    if (stored.filter(names -> names.serviceId().equals(service.id())).isPresent()) {
      return;
    }
    // The runs of a job may overlap, and continue nothing.
    if (!service.rules().hasStableNames() || service.spec().mode().isJob()) {
      stored.ifPresent(names -> forget(names, plan));
    } else {
      var adopted = new TreeMap<String, String>();
      stored.map(SlotHostnames::adopted).ifPresent(adopted::putAll);
      adopted.putAll(namesOfContainers(state, service));
      plan.put(
          service.name() + " -> host names kept",
          new SlotHostnames(service.name(), Version.NONE, inputs.now(), service.id(), adopted));
    }
  }

  private static SortedMap<String, String> namesOfContainers(ClusterState state, Service service) {
    var names = new TreeMap<String, String>();
    for (var task :
        state.tasksOfService(service.id()).values().stream().sorted(BY_RELEVANCE).toList()) {
      TaskHostnames.ofContainer(task).ifPresent(name -> names.put(TaskHostnames.slot(task), name));
    }
    return names;
  }

  private static void forgetRemoved(ClusterState state, PlanBuilder plan) {
    var removed =
        state.all(SlotHostnames.KIND).values().stream()
            .filter(names -> !state.serviceIds().containsKey(names.id()))
            .sorted(Comparator.comparing(SlotHostnames::updatedAt).reversed())
            .toList();
    int kept = 0;
    for (var names : removed) {
      if (names.adopted().isEmpty() || ++kept > REMOVED_MAX) {
        forget(names, plan);
      }
    }
  }

  private static void forget(SlotHostnames names, PlanBuilder plan) {
    plan.remove(names.id() + " -> host names forgotten", SlotHostnames.KIND, names.id());
  }
}
