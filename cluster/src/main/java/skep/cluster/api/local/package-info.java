/// The socket of a node: the swarm's API together with that of the node's Docker Engine.
@NullMarked
package skep.cluster.api.local;

import org.jspecify.annotations.NullMarked;
