/// The interface to time and threads. The leader loop, the dispatcher, the agent and Raft all run
/// on an {@link skep.cluster.loop.EventLoop}, so a simulation can run a whole swarm in one thread.
///
/// What belongs here: the interface and its real implementation. What does not: any decision.
/// Everything above the pure layers may import it. Of skep it imports only `base`.
@NullMarked
package skep.cluster.loop;

import org.jspecify.annotations.NullMarked;
