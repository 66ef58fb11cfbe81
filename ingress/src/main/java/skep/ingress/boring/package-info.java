/// TLS by BoringSSL, from the native library of Netty's project `tcnative`, without Netty.
///
/// What belongs here: the calls of that library. A wrong call crashes the process, so this package
/// stays small. It implements `ingress.tls`, and only `ingress.proxy` imports it.
@NullMarked
package skep.ingress.boring;

import org.jspecify.annotations.NullMarked;
