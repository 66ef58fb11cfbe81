/// The state that `skep rehearse` works on.
@NullMarked
package skep.cluster.api.rehearse;

import org.jspecify.annotations.NullMarked;
