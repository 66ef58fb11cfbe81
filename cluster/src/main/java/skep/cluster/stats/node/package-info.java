/// Measures a node's statistics, and sends each minute's measurements to the managers.
@NullMarked
package skep.cluster.stats.node;

import org.jspecify.annotations.NullMarked;
