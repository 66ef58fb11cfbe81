/// TLS by the JDK, for platforms without the native BoringSSL library.
///
/// What belongs here: an `SSLEngine` behind the interface in `ingress.tls`. The JDK uses the
/// processor's AES instructions only in code that C2 has compiled, so without C2 large responses
/// cost much CPU.
@NullMarked
package skep.ingress.jdktls;

import org.jspecify.annotations.NullMarked;
