/// Validates users' requests, and turns them into changes of a draft. {@link
/// skep.core.requests.ControlHandler} is the entry point.
@NullMarked
package skep.core.requests;

import org.jspecify.annotations.NullMarked;
