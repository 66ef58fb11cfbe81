@NullMarked
package skep.cluster.node.agent;

import org.jspecify.annotations.NullMarked;
