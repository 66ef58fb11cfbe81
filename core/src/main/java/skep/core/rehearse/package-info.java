/// What the failure or drain of nodes would cost, by running the real pass on a copy of the state.
/// Pure; it runs in the operator's process.
@NullMarked
package skep.core.rehearse;

import org.jspecify.annotations.NullMarked;
