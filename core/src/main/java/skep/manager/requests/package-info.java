/// Validates users' requests, and turns them into changes of a draft. {@link
/// skep.manager.requests.ControlHandler} is the entry point.
@NullMarked
package skep.manager.requests;

import org.jspecify.annotations.NullMarked;
