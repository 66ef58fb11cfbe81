package skep.core.orchestrator;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import skep.core.canary.Canaries;
import skep.core.canary.CanaryJudge;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.CanaryProgress;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.Service;

/// Starts and ends the time of each [Canary], and removes those that have no effect any more. One
/// that has ended stays for a pass, in which its deployment copies the outcome.
public final class CanaryReconciler implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var state = inputs.state();
    var plan = new PlanBuilder();
    for (var canary : state.all(Canary.KIND).values()) {
      if (!inputs.dirty().services().contains(canary.id())) {
        continue;
      }
      var service = state.service(canary.id()).filter(it -> Canaries.of(state, it).isPresent());
      if (service.isEmpty()) {
        plan.remove("canary of %s -> removed".formatted(canary.id()), Canary.KIND, canary.id());
      } else if (canary.progress().isOpen() && !Slot.isUpdateGivenUp(service.get())) {
        var next = next(state, service.get(), canary.progress(), inputs.now());
        if (!next.equals(canary.progress())) {
          plan.put(service.get().name() + " -> " + next.text(), canary.with(next, inputs.now()));
        }
        next.endsAt().filter(inputs.now()::isBefore).ifPresent(at -> plan.wakeAt(canary.id(), at));
      }
    }
    return plan.plan();
  }

  private static CanaryProgress next(
      ClusterState state, Service service, CanaryProgress progress, Instant now) {
    var running =
        state.tasksOfService(service.id()).values().stream()
            .filter(task -> NodeFitness.isRunning(state, task))
            .collect(Collectors.partitioningBy(task -> service.isOutdated(task, state::node)));
    if (running.getOrDefault(true, List.of()).isEmpty()) {
      return progress.with(progress.counts(), CanaryOutcome.NO_OLD_TASK);
    }
    if (running.getOrDefault(false, List.of()).isEmpty()) {
      return progress;
    }
    // A time ahead was written by a leader with a wrong clock.
    if (progress.startedAt().filter(start -> !start.isAfter(now)).isEmpty()) {
      return progress.started(now);
    }
    return progress.endsAt().filter(now::isBefore).isPresent()
        ? progress
        : progress.with(progress.counts(), CanaryJudge.atEnd(progress.rule(), progress.counts()));
  }
}
