@NullMarked
package skep.certificates;

import org.jspecify.annotations.NullMarked;
