/// Takes each request to its route, and to the node that must answer it. `RouteList` names the
/// resources.
@NullMarked
package skep.cluster.api.server;

import org.jspecify.annotations.NullMarked;
