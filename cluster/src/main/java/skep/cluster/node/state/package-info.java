/// A node's settings, and the files in its state directory.
@NullMarked
package skep.cluster.node.state;

import org.jspecify.annotations.NullMarked;
