/// Tests of the engine without Docker.
@NullMarked
package skep.cluster.engine.embedded;

import org.jspecify.annotations.NullMarked;
