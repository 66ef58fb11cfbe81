/// The orchestrator: decides which tasks should exist. Handles slots, restarts, updates, tasks on
/// dead and drained nodes, and the task history.
///
/// What belongs here: pure reconcilers, their inputs and plans, and the rules for changing a task.
/// What does not: where a task runs (`scheduler`), and effects of any kind. Begin with
/// [Reconciler].
@NullMarked
package skep.core.orchestrator;

import org.jspecify.annotations.NullMarked;
