/// Wires a node's agent to its engine, its sessions and the leader.
@NullMarked
package skep.cluster.node.agent;

import org.jspecify.annotations.NullMarked;
