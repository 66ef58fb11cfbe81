@NullMarked
package skep.cluster.overlay.linux;

import org.jspecify.annotations.NullMarked;
