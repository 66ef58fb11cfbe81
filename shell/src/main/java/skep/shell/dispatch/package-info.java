/// Finds and runs the command that a list of words names.
@NullMarked
package skep.shell.dispatch;

import org.jspecify.annotations.NullMarked;
