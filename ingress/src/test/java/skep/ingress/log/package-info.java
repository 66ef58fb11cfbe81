/// Tests of the log format.
@NullMarked
package skep.ingress.log;

import org.jspecify.annotations.NullMarked;
