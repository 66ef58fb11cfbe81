@NullMarked
package skep.notices;

import org.jspecify.annotations.NullMarked;
