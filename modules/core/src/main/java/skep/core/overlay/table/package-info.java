/// What a node knows of its overlay networks: the table of members, virtual addresses and tasks
/// that the leader makes from the state and sends to the nodes.
///
/// What belongs here: immutable records of the table, the change from one table to the next, and
/// pure functions of them. What does not: devices, sockets and rules
/// (`skep.cluster.overlay.linux`), and which node has received which version
/// (`skep.cluster.dispatcher`).
@NullMarked
package skep.core.overlay.table;

import org.jspecify.annotations.NullMarked;
