/// Tools for benchmarks of the data path.
@NullMarked
package skep.ingress;

import org.jspecify.annotations.NullMarked;
