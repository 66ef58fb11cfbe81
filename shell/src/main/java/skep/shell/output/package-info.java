/// The flags, filters and shared rows of commands that list or inspect objects.
@NullMarked
package skep.shell.output;

import org.jspecify.annotations.NullMarked;
