/// The requests that read and write a whole stack.
@NullMarked
package skep.project.stack;

import org.jspecify.annotations.NullMarked;
