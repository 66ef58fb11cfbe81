/// HTTP requests to servers outside the swarm, with the host's CA bundle and proxy settings. Of
/// skep it imports only `base`.
@NullMarked
package skep.outgoing;

import org.jspecify.annotations.NullMarked;
