/// Many connections to a daemon over one SSH channel: the protocol, and the process on the host.
@NullMarked
package skep.bootstrap.relay;

import org.jspecify.annotations.NullMarked;
