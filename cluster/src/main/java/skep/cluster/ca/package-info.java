/// The swarm's certificate authority: root CA, node certificates and their files, join tokens, and
/// the TLS contexts built from them. A certificate proves membership: CN is the node, OU the role,
/// O the swarm.
///
/// What belongs here: creating, reading and verifying keys, certificates and tokens. What does not:
/// sockets, HTTP, the log, and deciding *who* should be a manager. Loops and adapters may import
/// it.
@NullMarked
package skep.cluster.ca;

import org.jspecify.annotations.NullMarked;
