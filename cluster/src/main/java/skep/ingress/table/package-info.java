/// The router that computes the ingress table from the state of the swarm. The records of the table
/// are in the module `ingress`, which does not know the store.
@NullMarked
package skep.ingress.table;

import org.jspecify.annotations.NullMarked;
