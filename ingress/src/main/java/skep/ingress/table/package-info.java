/// The routing table that every node's proxy serves, as immutable records. `skep.core.routing` in
/// the module `core` computes it.
@NullMarked
package skep.ingress.table;

import org.jspecify.annotations.NullMarked;
