/// Sends single HTTP requests to applications, to check that they work.
@NullMarked
package skep.cluster.probe;

import org.jspecify.annotations.NullMarked;
