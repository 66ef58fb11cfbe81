package skep.core.orchestrator;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import skep.core.canary.Trials;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.CanaryProgress;
import skep.model.Service;

/// Starts the time of each [Canary] when it serves beside an old task, and removes those that have
/// no effect any more. [Canaries#counted] ends the time.
public final class CanaryReconciler implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var state = inputs.state();
    var plan = new PlanBuilder();
    for (var canary : Trials.canaries(state)) {
      if (!inputs.dirty().services().contains(canary.id())) {
        continue;
      }
      var service = state.service(canary.id());
      boolean hasEffect = service.flatMap(it -> Trials.of(state, it).canary()).isPresent();
      if (!hasEffect && !hasJustEnded(state, canary)) {
        plan.remove("canary of %s -> removed".formatted(canary.id()), Canary.KIND, canary.id());
      } else if (canary.progress().isOpen() && !Slot.isUpdateGivenUp(service.get())) {
        var next = next(state, service.get(), canary.progress(), inputs.now());
        if (!next.equals(canary.progress())) {
          plan.put(service.get().name() + " -> " + next.text(), canary.with(next, inputs.now()));
        }
      }
    }
    return plan.plan();
  }

  /// Its deployment has yet to copy the outcome. The pass after this one removes it.
  private static boolean hasJustEnded(ClusterState state, Canary canary) {
    return !canary.progress().isOpen() && canary.version().index() > state.revision();
  }

  private static CanaryProgress next(
      ClusterState state, Service service, CanaryProgress progress, Instant now) {
    var withheld = Trials.withheld(state, service);
    var running =
        state.tasksOfService(service.id()).values().stream()
            .filter(task -> NodeFitness.isRunning(state, task) && !withheld.contains(task))
            .collect(Collectors.partitioningBy(task -> service.isOutdated(task, state::node)));
    if (running.values().stream().anyMatch(List::isEmpty)) {
      return progress.interrupted();
    }
    // A time ahead was written by a leader with a wrong clock.
    return progress.startedAt().filter(start -> !start.isAfter(now)).isPresent()
        ? progress
        : progress.started(now);
  }
}
