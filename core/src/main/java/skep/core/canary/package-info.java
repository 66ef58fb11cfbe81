/// Versions on trial: which one serves meanwhile, and what visitors' requests say about the new
/// one.
@NullMarked
package skep.core.canary;

import org.jspecify.annotations.NullMarked;
