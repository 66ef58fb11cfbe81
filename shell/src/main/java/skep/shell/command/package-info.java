/// What a command is: its entry in the command table, its parser (the only user of picocli), the
/// context in which it runs, and its result. The commands are in the packages of their nouns.
@NullMarked
package skep.shell.command;

import org.jspecify.annotations.NullMarked;
