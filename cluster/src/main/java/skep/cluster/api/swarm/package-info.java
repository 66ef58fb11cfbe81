/// Routes and handlers of the swarm as a whole: settings, status, leadership and events.
@NullMarked
package skep.cluster.api.swarm;

import org.jspecify.annotations.NullMarked;
