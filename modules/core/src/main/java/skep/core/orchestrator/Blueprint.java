package skep.core.orchestrator;

import java.util.Comparator;
import skep.core.routing.AuthServices;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.RolloutState.Held;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;

/// What a new task is made from.
record Blueprint(TaskSpec spec, EndpointSpec endpoint, Version version) {

  static Blueprint of(Task task) {
    return new Blueprint(task.spec(), task.endpoint(), task.specVersion());
  }

  static Blueprint of(ClusterState state, Service service) {
    return new Blueprint(
        service.taskSpec(), AuthServices.taskEndpoint(state, service), service.specVersion());
  }

  /// While a service is held, that is the version that serves. A running task comes before the
  /// stored spec, whose own update may have failed. A newer task of another version was on trial.
  static Blueprint released(ClusterState state, Service service) {
    if (!(service.rollout() instanceof Held(var hold, _)) || hold.serving().isEmpty()) {
      return of(state, service);
    }
    var serving = service.withSpec(hold.serving().get());
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .filter(hold::allows)
        .max(
            Comparator.comparing((Task task) -> !serving.isOutdated(task, state::node))
                .thenComparing(Task::createdAt))
        .map(Blueprint::of)
        .orElseGet(() -> of(state, serving.withSpecVersion(hold.released())));
  }
}
