/// TLS by the JDK, for platforms without a native library.
///
/// What belongs here: an `SSLEngine` behind the port `ingress.tls`. The daemon's JVM runs without
/// the compiler that knows the processor's AES instructions, so large responses cost much CPU.
@NullMarked
package skep.ingress.jdktls;

import org.jspecify.annotations.NullMarked;
