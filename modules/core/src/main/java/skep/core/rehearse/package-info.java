/// Predicts the effects of a failure or drain of nodes, by running the real reconcilers on a copy
/// of the state. Pure; `skep rehearse` runs it in the operator's process.
@NullMarked
package skep.core.rehearse;

import org.jspecify.annotations.NullMarked;
