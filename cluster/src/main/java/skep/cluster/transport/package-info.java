/// Sessions between agents and managers over WebSocket with mutual TLS, with Jetty at both ends.
///
/// What belongs here: connections, their limits and keep-alives. What does not: the meaning of a
/// message (agent, dispatcher) and access control (the TLS context and `ca`). Only the composition
/// root imports it.
@NullMarked
package skep.cluster.transport;

import org.jspecify.annotations.NullMarked;
