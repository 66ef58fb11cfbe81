/// The daemon. Each package below is one part of it; the module `api` holds what clients need too.
@NullMarked
package skep.cluster;

import org.jspecify.annotations.NullMarked;
