/// The API over the network: Jetty on a unix socket for operators, Jetty with TLS on the swarm port
/// for other nodes, and the clients for calls between nodes.
///
/// What belongs here: HTTP, TLS, sockets. What does not: the meaning of a request (api) and of a
/// session's messages (transport). Only the composition root imports it.
@NullMarked
package skep.cluster.api.http;

import org.jspecify.annotations.NullMarked;
