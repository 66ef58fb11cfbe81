/// Parses and writes the bytes of HTTP messages, and reads the first message of a TLS handshake.
///
/// What belongs here: pure readers and writers. What does not: sockets and TLS libraries. The data
/// paths import it.
@NullMarked
package skep.ingress.http;

import org.jspecify.annotations.NullMarked;
