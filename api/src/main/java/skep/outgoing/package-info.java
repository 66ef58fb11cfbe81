/// HTTP requests to servers outside the swarm, with the host's CA bundle and proxy. Imports
/// nothing.
@NullMarked
package skep.outgoing;

import org.jspecify.annotations.NullMarked;
