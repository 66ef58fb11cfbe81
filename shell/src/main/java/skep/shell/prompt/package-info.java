/// The interactive prompt: its loop, its status row, and its completion and history for JLine.
@NullMarked
package skep.shell.prompt;

import org.jspecify.annotations.NullMarked;
