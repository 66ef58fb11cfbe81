/// Decides which devices, peers, addresses and firewall rules a node has to create for its overlay
/// networks, by comparing the leader's table with what the node already has. Pure.
///
/// What does not belong here: running the commands (`skep.cluster.overlay.linux`), and the table
/// itself (`overlay.table`).
@NullMarked
package skep.core.overlay.plan;

import org.jspecify.annotations.NullMarked;
