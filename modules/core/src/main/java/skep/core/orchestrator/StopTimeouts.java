package skep.core.orchestrator;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.Service;
import skep.model.Task;

/// Owns [Task#stopTimeout]. A request gives its timeout to all live tasks of the services that it
/// removes, scales down or replaces, because only later passes choose the tasks. This reconciler
/// takes it from those that stay, so that it never applies to the stop of another command.
///
/// The timeout is on the tasks, because a field of the spec would make a revision and replace them.
/// A task keeps it while its update waits for a dependency, so a drain in that time uses it too.
public final class StopTimeouts implements Reconciler {

  /// Stores the timeout of a request. A request without one removes that of an earlier request.
  ///
  /// @param actions of the request, which lead from `before` to the state of `draft`
  public static void store(
      ClusterState before, List<StoreAction> actions, Optional<Duration> timeout, Draft draft) {
    var after = draft.state();
    for (var action : actions) {
      if (!action.kind().equals(Service.KIND) || !stopsTasks(before, after, action.id())) {
        continue;
      }
      for (var task : after.tasksOfService(action.id()).values()) {
        var own = task.nodeId().isPresent() ? timeout : Optional.<Duration>empty();
        if (wasRunning(before, task) && !own.equals(task.stopTimeout())) {
          draft.put(task.withStopTimeout(own));
        }
      }
    }
  }

  /// A node cannot change the timeout of a stop that has begun.
  private static boolean wasRunning(ClusterState before, Task task) {
    return before.task(task.id()).filter(Task::isLive).isPresent();
  }

  private static boolean stopsTasks(ClusterState before, ClusterState after, String serviceId) {
    var old = before.service(serviceId);
    var now = after.service(serviceId);
    if (old.isEmpty() || now.isEmpty()) {
      return old.isPresent();
    }
    return !now.get().specVersion().equals(old.get().specVersion())
        || now.get().spec().mode().replicas() < old.get().spec().mode().replicas();
  }

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var id : inputs.dirty().services()) {
      for (var task : inputs.state().tasksOfService(id).values()) {
        if (task.stopTimeout().isPresent() && task.isLive() && stays(inputs.state(), task)) {
          plan.put(
              task.name() + " -> no stop timeout   it stays",
              task.withStopTimeout(Optional.empty()));
        }
      }
    }
    return plan.plan();
  }

  private static boolean stays(ClusterState state, Task task) {
    if (StopOrder.isLeaving(state, task.serviceId())) {
      return false;
    }
    var service = state.service(task.serviceId()).orElseThrow();
    return service.rollout().isPaused()
        || (!service.rollout().isHeld() && !service.isOutdated(task, state::node));
  }
}
