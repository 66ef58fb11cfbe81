package skep.core.requests;

import java.util.ArrayList;
import java.util.Optional;
import skep.core.canary.Trials;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Handover;
import skep.core.orchestrator.UpdateOrder;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.StackDocument.StackChange;

/// What a deployment by `skep up` means for the tasks that run.
final class UpdatePlan {
  private UpdatePlan() {}

  /// The change with the order of its update, if it replaces running tasks.
  ///
  /// @param state has the change
  static StackChange withOrder(ClusterState state, StackChange change) {
    var details = new ArrayList<>(change.details());
    state
        .service(change.id())
        .flatMap(service ->
            replaced(state, service).map(old -> UpdateOrder.planned(state, service, old)))
        .ifPresent(order -> details.add("order " + order.text()));
    return new StackChange(change.action(), change.kind(), change.id(), change.name(), details);
  }

  /// Whether the service's update has failed and can be tried again: either the old version still
  /// serves, or the service belongs to a cluster and its own members are healthy again.
  static boolean isUnfinished(ClusterState state, Service service) {
    var rollout = Trials.of(state, service);
    boolean hasRecovered =
        ServiceCluster.of(state, service)
            .filter(it -> it.membersOf(service).allMatch(Member::isHealthy))
            .isPresent();
    return rollout.state().isPaused()
        && (replaced(state, service).isPresent() || rollout.serving().isPresent() || hasRecovered);
  }

  private static Optional<Task> replaced(ClusterState state, Service service) {
    if (!Handover.appliesTo(service)) {
      return Optional.empty();
    }
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.isLive() && task.containerState() == TaskState.RUNNING)
        .filter(task -> service.isOutdated(task, state::node))
        .findFirst();
  }
}
