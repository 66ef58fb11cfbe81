/// Runs all reconcilers in a fixed order, and combines their decisions. See [Pass].
///
/// The package is pure, and leaves the decisions to `orchestrator`, `allocator` and `scheduler`,
/// which never import it. The leader loop and `rehearse` call it.
@NullMarked
package skep.core.reconcile;

import org.jspecify.annotations.NullMarked;
