package skep.core.orchestrator;

import java.util.List;
import skep.core.canary.Trials;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.model.Comparison;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Trial;

/// Ends each [Trial] when its version has replaced the one before it, or was taken back. That is a
/// pass after the decision, so the deployment has copied the comparison.
public final class TrialReconciler implements Reconciler {

  @Override
  public Plan reconcile(Inputs inputs) {
    var state = inputs.state();
    var plan = new PlanBuilder();
    for (var trial : Trials.all(state)) {
      if (!inputs.dirty().services().contains(trial.id())) {
        continue;
      }
      var service = state.service(trial.id());
      var rollout = service.map(it -> Trials.of(state, it)).filter(it -> it.trial().isPresent());
      if (rollout.filter(it -> it.state().isHeld() || it.canary().isPresent()).isPresent()) {
        continue;
      }
      if (rollout.isEmpty() || hasTakenOver(state, service.get())) {
        plan.remove("trial of %s -> ended".formatted(trial.id()), Trial.KIND, trial.id());
        continue;
      }
      if (trial.previousServes() && mayHaveWritten(state, service.get())) {
        plan.put(
            service.get().name() + " -> its new version has the data",
            trial.withPreviousServes(false).withUpdatedAt(inputs.now()));
      }
      trial
          .comparison()
          .flatMap(Comparison::doubtedUntil)
          .filter(inputs.now()::isBefore)
          .ifPresent(at -> plan.wakeAt(trial.id(), at));
    }
    return plan.plan();
  }

  /// A paused update without tasks has not taken over, because its service was only stopped. An
  /// update has not taken over either if a member's old task is gone only because its host went
  /// down.
  private static boolean hasTakenOver(ClusterState state, Service service) {
    List<Task> wanted =
        state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.desiredState().compareTo(TaskState.RUNNING) <= 0)
            .toList();
    return wanted.stream().noneMatch(task -> service.isOutdated(task, state::node))
        && !(wanted.isEmpty() && service.rollout().isPaused())
        && !ServiceCluster.hasOutdatedMember(state, service);
  }

  private static boolean mayHaveWritten(ClusterState state, Service service) {
    return Trials.hasData(service)
        && state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.specVersion().equals(service.specVersion()))
            .anyMatch(task -> task.desiredState() == TaskState.RUNNING && isCreated(task));
  }

  private static boolean isCreated(Task task) {
    return task.state().compareTo(TaskState.READY) >= 0 && task.state() != TaskState.REJECTED;
  }
}
