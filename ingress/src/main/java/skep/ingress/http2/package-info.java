/// HTTP/2 (RFC 9113) in memory, for clients and for tasks that speak it.
///
/// What belongs here: frames, windows, limits, and the translation of each stream to a conversation
/// in HTTP/1.1, so that the rules for requests stand in `ingress.http` alone. What does not:
/// sockets and threads.
@NullMarked
package skep.ingress.http2;

import org.jspecify.annotations.NullMarked;
