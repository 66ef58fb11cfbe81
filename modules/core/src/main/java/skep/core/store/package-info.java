/// The replicated state: the content of the log, the resulting state, and the indexes that the
/// reconcilers read.
///
/// What belongs here: changes and applying them. What does not: policy (orchestrator, scheduler),
/// the log itself (raft), clocks, threads, I/O. Imports only the model.
@NullMarked
package skep.core.store;

import org.jspecify.annotations.NullMarked;
