/// Writes cells to the terminal, reads keys from it, and restores its settings on exit. This is the
/// only package of the dashboard that knows Lanterna, `stty` and escape sequences.
///
/// What belongs here: code about terminals in general. What does not: the content of the screen.
/// [skep.tui.live] and the code that opens the dashboard import it.
@NullMarked
package skep.tui.terminal;

import org.jspecify.annotations.NullMarked;
