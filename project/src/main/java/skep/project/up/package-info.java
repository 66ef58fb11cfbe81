/// What `up` does: options, guards, the plan, and its application.
@NullMarked
package skep.project.up;

import org.jspecify.annotations.NullMarked;
