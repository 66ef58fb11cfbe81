/// A deprecated limit on the growth of the Java heap in long-running processes. skep's own
/// processes use G1's periodic collection instead.
@NullMarked
package skep.heap;

import org.jspecify.annotations.NullMarked;
