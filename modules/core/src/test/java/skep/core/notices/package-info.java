@NullMarked
package skep.core.notices;

import org.jspecify.annotations.NullMarked;
