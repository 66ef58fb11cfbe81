package skep.core.orchestrator;

import skep.core.store.ClusterState;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Task;

/// Finds tasks whose node no longer meets their constraints, because the node's labels, role or
/// description changed.
///
/// Swarm marks such a task REJECTED, although its container still runs. Here only the agent sets
/// the observed state: the task gets desired state SHUTDOWN and is replaced at once, without a
/// restart delay and without counting as a failure. {@link #REASON} is the reason shown to people.
public final class ConstraintEnforcer {
  static final String REASON = "assigned node no longer meets constraints";

  private ConstraintEnforcer() {}

  /// Paused nodes keep their tasks, as in Swarm. So does a node whose Engine does not answer: after
  /// a restart of its daemon, its description lacks the Engine's labels.
  static boolean appliesTo(Node node) {
    return node.spec().availability() == Availability.ACTIVE
        && node.description().engineOutage().isEmpty();
  }

  static boolean evicts(ClusterState state, Task task, Node node) {
    return appliesTo(node) && !allows(state, task, node);
  }

  /// Returns whether `node` meets the constraints of the task, or those that its service has now.
  /// They differ after an update that changed only the placement, and so kept the task. If the node
  /// meets only the task's, the update decides when the task goes.
  public static boolean allows(ClusterState state, Task task, Node node) {
    return Constraint.allMet(task.spec().placement().constraints(), node)
        || state
            .service(task.serviceId())
            .filter(service -> NodeFitness.meetsConstraints(service, node))
            .isPresent();
  }
}
