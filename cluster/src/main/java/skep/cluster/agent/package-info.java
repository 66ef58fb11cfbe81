/// The agent: runs the tasks assigned to a node and reports their states to the leader.
///
/// What belongs here: the decision ({@link skep.cluster.agent.AgentReconciler}, pure) and the loop
/// that carries it out through ports ({@link skep.cluster.agent.Agent}). What does not: an engine's
/// API, the wire format, and anything about other nodes. The composition root and simulations may
/// import it.
@NullMarked
package skep.cluster.agent;

import org.jspecify.annotations.NullMarked;
