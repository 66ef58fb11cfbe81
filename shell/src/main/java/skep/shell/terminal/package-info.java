/// The terminal of this process and a command's console on it: modes, keyboards, pagers and redrawn
/// lines. It knows no command. JLine is loaded only through [SharedTerminal].
@NullMarked
package skep.shell.terminal;

import org.jspecify.annotations.NullMarked;
