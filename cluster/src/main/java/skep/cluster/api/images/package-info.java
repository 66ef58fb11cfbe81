/// Routes and handlers of pushed images.
@NullMarked
package skep.cluster.api.images;

import org.jspecify.annotations.NullMarked;
