/// The allocator: assigns published ports, which belong to the whole swarm.
///
/// What belongs here: pure allocation of cluster-wide resources. What does not: choosing nodes
/// (scheduler) and deciding whether a task should exist (orchestrator). Imports the orchestrator's
/// ports, the model and the store.
@NullMarked
package skep.core.allocator;

import org.jspecify.annotations.NullMarked;
