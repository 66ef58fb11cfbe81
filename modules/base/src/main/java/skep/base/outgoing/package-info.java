/// HTTP requests to servers outside the swarm, with the host's CA bundle and proxy settings. The
/// package imports no other part of skep than `base`.
@NullMarked
package skep.base.outgoing;

import org.jspecify.annotations.NullMarked;
