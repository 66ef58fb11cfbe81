@NullMarked
package skep.overlay.plan;

import org.jspecify.annotations.NullMarked;
