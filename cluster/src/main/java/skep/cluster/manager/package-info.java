/// The leader loop, and the interface to the replicated store that the loop writes to.
///
/// Users' requests are handled in `skep.core.requests`, and the leader's background work is in
/// `jobs`. Decisions about tasks (`skep.core.orchestrator`, `skep.core.scheduler`), the Raft group
/// (`raft`) and wire formats do not belong here.
@NullMarked
package skep.cluster.manager;

import org.jspecify.annotations.NullMarked;
