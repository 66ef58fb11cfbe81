/// Routes and handlers of nodes: their objects, membership and connectivity checks.
@NullMarked
package skep.cluster.api.nodes;

import org.jspecify.annotations.NullMarked;
