/// The ingress table that every node serves, as immutable records. `skep.core.routing` in the
/// module `cluster` computes it.
@NullMarked
package skep.ingress.table;

import org.jspecify.annotations.NullMarked;
