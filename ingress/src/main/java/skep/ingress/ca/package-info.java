/// Certificates for web clients: keys, requests, and the swarm's own CA for names that are not
/// public.
///
/// What belongs here: reading and making such certificates. What does not: membership in the swarm.
/// There a certificate *is* the right to be a node, so its root never signs for the web.
@NullMarked
package skep.ingress.ca;

import org.jspecify.annotations.NullMarked;
