/// Calls of the C library, which the proxy shares with the daemon.
@NullMarked
package skep.libc;

import org.jspecify.annotations.NullMarked;
