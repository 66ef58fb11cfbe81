/// The order in which all reconcilers run.
///
/// What belongs here: the order of the reconcilers, and combining their decisions. What does not:
/// any decision. Pure, like the packages it imports: orchestrator, allocator, scheduler, store. The
/// leader loop and simulations import it; orchestrator, allocator and scheduler never do.
@NullMarked
package skep.core.reconcile;

import org.jspecify.annotations.NullMarked;
