/// The log format of the daemon and the proxy.
@NullMarked
package skep.log;

import org.jspecify.annotations.NullMarked;
