/// What skep's own clients share and other programs do not need: calls of the daemon's API,
/// waiting, errors, and questions to the user.
@NullMarked
package skep.common;

import org.jspecify.annotations.NullMarked;
