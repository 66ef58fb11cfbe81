/// The project of the working directory, and the short names that commands accept there.
@NullMarked
package skep.shell.names;

import org.jspecify.annotations.NullMarked;
