/// Routes and handlers of pushed images.
@NullMarked
package skep.api.images;

import org.jspecify.annotations.NullMarked;
