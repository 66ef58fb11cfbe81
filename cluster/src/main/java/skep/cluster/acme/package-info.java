/// Gets certificates from CAs that speak ACME (RFC 8555), such as Let's Encrypt.
///
/// What belongs here: the protocol, and carrying out the steps that `skep.core.certificates`
/// chooses. What does not: deciding when a step is due.
///
/// skep uses no ACME library. The protocol has only seven requests, and no library covers the hard
/// part: one order for the whole swarm, which any leader can resume and whose challenges every node
/// answers.
@NullMarked
package skep.cluster.acme;

import org.jspecify.annotations.NullMarked;
