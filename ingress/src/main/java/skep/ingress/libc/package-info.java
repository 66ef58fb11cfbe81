/// Calls of the C library, which the proxy shares with the daemon.
@NullMarked
package skep.ingress.libc;

import org.jspecify.annotations.NullMarked;
