/// Messages between agents and the leader's dispatcher, and the ports that carry them.
///
/// What belongs here: messages, their JSON, and the connection ports. What does not: the wire
/// format (transport), and the handling of a message (agent, dispatcher).
@NullMarked
package skep.cluster.session;

import org.jspecify.annotations.NullMarked;
