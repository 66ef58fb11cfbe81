/// Finds the route of each API request, and forwards the request if another node has to answer it.
/// `RouteList` collects the routes of all resources.
@NullMarked
package skep.cluster.api.server;

import org.jspecify.annotations.NullMarked;
