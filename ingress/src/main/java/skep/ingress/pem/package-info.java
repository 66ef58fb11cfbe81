/// PEM text, which the proxy shares with the daemon. The CA itself is in the module `cluster`.
@NullMarked
package skep.ingress.pem;

import org.jspecify.annotations.NullMarked;
