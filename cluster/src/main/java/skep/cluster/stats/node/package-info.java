/// Measures a node's minutes and sends them to the managers.
@NullMarked
package skep.cluster.stats.node;

import org.jspecify.annotations.NullMarked;
