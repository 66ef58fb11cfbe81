/// The log format of the daemon and the proxy.
@NullMarked
package skep.ingress.log;

import org.jspecify.annotations.NullMarked;
