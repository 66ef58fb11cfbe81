/// HTTP/2 (RFC 9113) on memory buffers, towards clients and towards tasks that speak it.
///
/// What belongs here: frames, flow control, limits, and the translation of each stream into an
/// HTTP/1.1 exchange, so that only `ingress.http` has rules for requests. What does not: sockets
/// and threads.
@NullMarked
package skep.ingress.http2;

import org.jspecify.annotations.NullMarked;
