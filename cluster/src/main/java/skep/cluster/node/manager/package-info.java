/// Wires a manager: its member of the Raft group, the leader's loops and the swarm port.
@NullMarked
package skep.cluster.node.manager;

import org.jspecify.annotations.NullMarked;
