/// The state that `skep rehearse` works on.
@NullMarked
package skep.api.rehearse;

import org.jspecify.annotations.NullMarked;
