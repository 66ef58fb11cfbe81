/// Tests of the log format.
@NullMarked
package skep.log;

import org.jspecify.annotations.NullMarked;
