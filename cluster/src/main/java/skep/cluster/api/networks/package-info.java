/// Routes and handlers of the swarm's networks.
@NullMarked
package skep.cluster.api.networks;

import org.jspecify.annotations.NullMarked;
