/// Routes and handlers of resource usage and Prometheus metrics.
@NullMarked
package skep.cluster.api.usage;

import org.jspecify.annotations.NullMarked;
