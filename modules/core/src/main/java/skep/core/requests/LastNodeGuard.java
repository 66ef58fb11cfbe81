package skep.core.requests;

import java.util.TreeSet;
import java.util.function.Predicate;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Task.TaskState;

/// Refuses a change of a node's labels or role that would leave a running service without a node.
///
/// A service counts if it has a running task on that node, and the node would stop meeting its
/// constraints. Another node can take the service if it is ready and active, and meets the
/// constraints. Free resources are not considered.
final class LastNodeGuard {
  private LastNodeGuard() {}

  static void check(ClusterState state, Node before, Node after) {
    var others =
        state.nodes().values().stream()
            .filter(node -> !node.id().equals(before.id()) && VolumeFacts.isReady(node))
            .filter(node -> node.spec().availability() == Availability.ACTIVE)
            .toList();
    var findings = new TreeSet<String>();
    for (var task : state.tasksOfNode(before.id()).values()) {
      var constraints = task.spec().placement().constraints();
      Predicate<Node> suits = node -> Constraint.allMet(constraints, node);
      boolean runs = task.isLive() && task.containerState() == TaskState.RUNNING;
      if (runs && suits.test(before) && !suits.test(after) && others.stream().noneMatch(suits)) {
        findings.add(
            "%s would stop on %s, and no other node could run it (%s)"
                .formatted(task.serviceName(), before.name(), String.join(", ", constraints)));
      }
    }
    if (!findings.isEmpty() && VolumeFacts.isReady(before)) {
      var hint = "first let another node meet these constraints, or use `skep node update --yes`";
      throw new ControlException(Kind.NEEDS_CONSENT, String.join("; ", findings), hint);
    }
  }
}
