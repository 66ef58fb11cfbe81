/// Routes and handlers of logs, which the leader merges from the nodes.
@NullMarked
package skep.cluster.api.logs;

import org.jspecify.annotations.NullMarked;
