/// The processes beside the daemon: proxy, standby resolver and copier. Starts them, and connects
/// the daemon to them.
@NullMarked
package skep.cluster.node.process;

import org.jspecify.annotations.NullMarked;
