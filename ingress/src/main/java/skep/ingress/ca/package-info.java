/// Certificates for web clients: keys, signing requests, and the swarm's own CA for names that are
/// not public.
///
/// What belongs here: reading and making such certificates. What does not: the certificates of
/// nodes (`skep.cluster.ca`). A node's certificate grants membership in the swarm, so the root that
/// signs it never signs a web certificate.
@NullMarked
package skep.ingress.ca;

import org.jspecify.annotations.NullMarked;
