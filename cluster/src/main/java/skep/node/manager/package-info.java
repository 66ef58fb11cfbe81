/// Wires a manager: its member of the Raft group, the leader's loops and the swarm port.
@NullMarked
package skep.node.manager;

import org.jspecify.annotations.NullMarked;
