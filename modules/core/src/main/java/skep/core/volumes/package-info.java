/// Which nodes hold the data of each volume, and where tasks may run as a result.
///
/// What belongs here: pure queries and rules over the state. What does not: assigning a volume to a
/// node (`orchestrator`, `scheduler`), refusing requests (`requests`), and the volumes on disk
/// (`skep.cluster.agent`).
@NullMarked
package skep.core.volumes;

import org.jspecify.annotations.NullMarked;
