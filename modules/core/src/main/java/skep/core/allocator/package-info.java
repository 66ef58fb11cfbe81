/// The allocator: assigns the resources that belong to the whole swarm, which are published ports
/// and the addresses in overlay networks.
///
/// What belongs here: pure allocation. What does not: choosing nodes (`scheduler`), and deciding
/// whether a task should exist (`orchestrator`).
@NullMarked
package skep.core.allocator;

import org.jspecify.annotations.NullMarked;
