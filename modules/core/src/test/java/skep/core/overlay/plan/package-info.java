@NullMarked
package skep.core.overlay.plan;

import org.jspecify.annotations.NullMarked;
