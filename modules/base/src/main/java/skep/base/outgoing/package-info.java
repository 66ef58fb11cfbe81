/// HTTP requests to servers outside the swarm, with the host's CA bundle and proxy settings.
@NullMarked
package skep.base.outgoing;

import org.jspecify.annotations.NullMarked;
