/// The Java heap of the processes that run all day: daemon and dashboard. Imports nothing.
@NullMarked
package skep.heap;

import org.jspecify.annotations.NullMarked;
