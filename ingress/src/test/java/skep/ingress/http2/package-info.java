/// Tests of HTTP/2 in memory.
@NullMarked
package skep.ingress.http2;

import org.jspecify.annotations.NullMarked;
