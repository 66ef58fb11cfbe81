package skep.core.requests;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.core.orchestrator.ConstraintEnforcer;
import skep.core.requests.ControlException.Kind;
import skep.core.scheduler.Scheduler;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Refuses a change of a node's labels or role that would leave a running service without a node.
///
/// A service counts if it has a running task on that node, and the node would stop meeting its
/// constraints. That includes a node that is Down, because it may only be cut off.
final class LastNodeGuard {
  private LastNodeGuard() {}

  static void check(ClusterState state, Node before, Node after) {
    var findings = new TreeSet<String>();
    for (var task : state.tasksOfNode(before.id()).values()) {
      if (runs(task)
          && ConstraintEnforcer.allows(state, task, before)
          && !ConstraintEnforcer.allows(state, task, after)) {
        obstacle(state, task, before)
            .ifPresent(cause ->
                findings.add(
                    "%s would stop on %s, and no other node could run it: %s"
                        .formatted(task.serviceName(), before.name(), cause)));
      }
    }
    if (!findings.isEmpty()) {
      var hint = "first change the service's constraints, or use `skep node update --yes`";
      throw new ControlException(Kind.NEEDS_CONSENT, String.join("; ", findings), hint);
    }
  }

  /// Returns why the task's service could not go on outside `own`; empty if another ready and
  /// active node runs the service, or could take the task.
  private static Optional<String> obstacle(ClusterState state, Task task, Node own) {
    if (!new VolumeFacts(state).needs(task).isEmpty()) {
      return Optional.of("its data is on " + own.name());
    }
    var spec = state.service(task.serviceId()).map(Service::taskSpec).orElse(task.spec());
    var constraints = spec.placement().constraints();
    var cause = "it needs " + String.join(", ", constraints);
    for (var node : state.nodes().values()) {
      boolean isOpen =
          VolumeFacts.isReady(node) && node.spec().availability() == Availability.ACTIVE;
      if (isOpen && !node.id().equals(own.id()) && Constraint.allMet(constraints, node)) {
        var refusal = Scheduler.refusal(state, List.of(task.withSpec(spec)), node);
        if (refusal.isEmpty() || runsServiceOf(state, task, node)) {
          return Optional.empty();
        }
        cause = refusal.get();
      }
    }
    return Optional.of(cause);
  }

  private static boolean runsServiceOf(ClusterState state, Task task, Node node) {
    return state.tasksOfNode(node.id()).values().stream()
        .anyMatch(other -> runs(other) && other.serviceId().equals(task.serviceId()));
  }

  private static boolean runs(Task task) {
    return task.isLive() && task.containerState() == TaskState.RUNNING;
  }
}
