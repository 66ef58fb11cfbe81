/// What every engine owes the agent.
@NullMarked
package skep.cluster.engine;

import org.jspecify.annotations.NullMarked;
