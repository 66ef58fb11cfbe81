@NullMarked
package skep.ingress.tls;

import org.jspecify.annotations.NullMarked;
