/// The port to a TLS library, for connections of web clients.
///
/// What belongs here: what a data path needs of such a library. What does not: the libraries
/// (`ingress.boring`, `ingress.jdktls`), sockets, and the TLS between nodes (`ca`).
@NullMarked
package skep.ingress.tls;

import org.jspecify.annotations.NullMarked;
