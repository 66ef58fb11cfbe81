/// Help pages, the descriptions of commands, and hints for unknown commands.
@NullMarked
package skep.shell.help;

import org.jspecify.annotations.NullMarked;
