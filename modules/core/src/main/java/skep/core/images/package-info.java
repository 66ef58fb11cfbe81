/// The leader's decisions about pushed images: which are needed, and on which nodes. Pure.
@NullMarked
package skep.core.images;

import org.jspecify.annotations.NullMarked;
