/// Waiting in commands: the real-time wait that Ctrl-C interrupts, and the wait for the members of
/// an application's cluster, such as a replicated database.
@NullMarked
package skep.shell.waits;

import org.jspecify.annotations.NullMarked;
