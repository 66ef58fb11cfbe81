/// Routes and handlers of the swarm's volumes.
@NullMarked
package skep.cluster.api.volumes;

import org.jspecify.annotations.NullMarked;
