/// The leader loop, and the port to the store that it writes to.
///
/// Users' requests are in `requests`, and the leader's background work in `jobs`. Decisions about
/// tasks (`orchestrator`, `scheduler`), the Raft group (`raft`) and wire formats do not belong
/// here.
@NullMarked
package skep.cluster.manager;

import org.jspecify.annotations.NullMarked;
