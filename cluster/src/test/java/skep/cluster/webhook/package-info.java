@NullMarked
package skep.cluster.webhook;

import org.jspecify.annotations.NullMarked;
