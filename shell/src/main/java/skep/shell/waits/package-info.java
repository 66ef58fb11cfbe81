/// How commands wait: in real time until Ctrl-C, and for the members of an application's cluster.
@NullMarked
package skep.shell.waits;

import org.jspecify.annotations.NullMarked;
