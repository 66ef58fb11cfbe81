/// Tests against a real Docker Engine, where one can be had.
@NullMarked
package skep.cluster.engine.docker;

import org.jspecify.annotations.NullMarked;
