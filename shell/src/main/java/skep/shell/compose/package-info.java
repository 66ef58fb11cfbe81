/// `skep compose`: Docker Compose's commands, flags and exit codes, over skep's own commands.
@NullMarked
package skep.shell.compose;

import org.jspecify.annotations.NullMarked;
