/// Reads the logs that the leader merges from the nodes, both live and saved.
@NullMarked
package skep.shell.logs;

import org.jspecify.annotations.NullMarked;
