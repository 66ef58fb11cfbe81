/// What all commands share: the records of the command table, parsing (the only user of picocli),
/// help, output flags and the console. No command is here.
@NullMarked
package skep.shell.kit;

import org.jspecify.annotations.NullMarked;
