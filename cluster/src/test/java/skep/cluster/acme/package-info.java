@NullMarked
package skep.cluster.acme;

import org.jspecify.annotations.NullMarked;
