/// The dispatcher: the leader's end of agent sessions, with each node's tasks and heartbeats.
///
/// What belongs here: the dispatcher and the state of its sessions (soft state, never in the log).
/// What does not: what a silent node means for its tasks (orchestrator), and the wire format
/// (transport).
@NullMarked
package skep.cluster.dispatcher;

import org.jspecify.annotations.NullMarked;
