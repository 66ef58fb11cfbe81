package skep.core.orchestrator;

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
final class ConstraintEnforcer {
  static final String REASON = "assigned node no longer meets constraints";

  private ConstraintEnforcer() {}

  /// Paused nodes keep their tasks, as in Swarm. So does a node whose Engine does not answer: after
  /// a restart of its daemon, its description lacks the Engine's labels.
  static boolean appliesTo(Node node) {
    return node.spec().availability() == Availability.ACTIVE
        && node.description().engineOutage().isEmpty();
  }

  static boolean evicts(Node node, Task task) {
    return appliesTo(node) && !Constraint.allMet(task.spec().placement().constraints(), node);
  }
}
