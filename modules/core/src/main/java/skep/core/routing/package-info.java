/// Computes the ingress table from the state of the swarm. The table's records are in the module
/// `ingress`, which does not know the store.
@NullMarked
package skep.core.routing;

import org.jspecify.annotations.NullMarked;
