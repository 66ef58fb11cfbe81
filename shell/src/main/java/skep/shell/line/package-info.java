/// Interprets the lines that users type at the prompt or put in scripts: splitting into words,
/// builtins, passing commands to `/bin/sh`, and completion. Only `ProcessShell` uses a terminal or
/// starts a process.
@NullMarked
package skep.shell.line;

import org.jspecify.annotations.NullMarked;
