/// The daemon's API without its transport. This package has what all resources share: requests,
/// responses, routes, filters, and the ports to the node and the manager. Each resource has a
/// subpackage with its routes and handlers, and `server` takes requests to them.
///
/// What does not belong here: HTTP, TLS and sockets (api.http), and the meaning of a change
/// (manager and below). Adapters and the composition root may import it.
@NullMarked
package skep.cluster.api;

import org.jspecify.annotations.NullMarked;
