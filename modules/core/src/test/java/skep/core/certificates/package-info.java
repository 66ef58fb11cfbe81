@NullMarked
package skep.core.certificates;

import org.jspecify.annotations.NullMarked;
