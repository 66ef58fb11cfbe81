/// Certificates from CAs that speak ACME (RFC 8555), such as Let's Encrypt.
///
/// What belongs here: the protocol, and the steps that `certificates` decides. What does not: when
/// a step is due. Own code, since what is hard about it (one order in the whole swarm, resumed by
/// any leader, answered by every node) is in no library, and the protocol is seven requests.
@NullMarked
package skep.cluster.acme;

import org.jspecify.annotations.NullMarked;
