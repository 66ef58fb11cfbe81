/// Routes and handlers of published ports, HTTP routes and web certificates.
@NullMarked
package skep.cluster.api.ingress;

import org.jspecify.annotations.NullMarked;
