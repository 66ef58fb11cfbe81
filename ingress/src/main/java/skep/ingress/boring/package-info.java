/// TLS by BoringSSL, from the native library of Netty's project `tcnative`, without Netty.
///
/// What belongs here: the calls of that library. A wrong call ends the daemon, so this package
/// stays small. Imports only `ingress.tls`; `node` chooses it.
@NullMarked
package skep.ingress.boring;

import org.jspecify.annotations.NullMarked;
