package skep.core.orchestrator;

import java.util.List;
import skep.core.canary.Canaries;
import skep.core.canary.Trials;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.model.Comparison;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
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
    for (var trial : state.all(Trial.KIND).values()) {
      if (!inputs.dirty().services().contains(trial.id())) {
        continue;
      }
      var service = state.service(trial.id()).filter(it -> Trials.of(state, it).isPresent());
      if (service.isPresent() && waits(state, service.get())) {
        continue;
      }
      if (service.isEmpty() || hasTakenOver(state, service.get())) {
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

  private static boolean waits(ClusterState state, Service service) {
    return service.hold().isPresent() || Canaries.of(state, service).isPresent();
  }

  /// A paused update without tasks has taken nothing over: its service was stopped.
  private static boolean hasTakenOver(ClusterState state, Service service) {
    List<Task> wanted =
        state.tasksOfService(service.id()).values().stream()
            .filter(task -> task.desiredState().compareTo(TaskState.RUNNING) <= 0)
            .toList();
    return wanted.stream().noneMatch(task -> service.isOutdated(task, state::node))
        && !(wanted.isEmpty() && service.updateStatus().filter(UpdateStatus::isPaused).isPresent());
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
