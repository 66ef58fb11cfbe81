/// Tests of the agent and the fakes they use.
@NullMarked
package skep.cluster.agent;

import org.jspecify.annotations.NullMarked;
