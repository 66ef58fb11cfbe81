/// Time and threads as a port. Everything that runs (leader loop, dispatcher, agent, raft) uses an
/// {@link skep.cluster.loop.EventLoop}, so a simulation can run a whole cluster in one thread.
///
/// What belongs here: the port and its real implementation. What does not: any decision. Everything
/// above the pure layers may import it; it imports nothing of skep.
@NullMarked
package skep.cluster.loop;

import org.jspecify.annotations.NullMarked;
