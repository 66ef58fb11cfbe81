/// What clients and tasks say on ports 80 and 443, as bytes.
///
/// What belongs here: pure readers and writers of TLS' first message and of HTTP. What does not:
/// sockets and TLS libraries. The data paths import it.
@NullMarked
package skep.ingress.http;

import org.jspecify.annotations.NullMarked;
