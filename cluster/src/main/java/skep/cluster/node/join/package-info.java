/// The ways into a swarm: founding one, joining one, and restoring one from a backup.
@NullMarked
package skep.cluster.node.join;

import org.jspecify.annotations.NullMarked;
