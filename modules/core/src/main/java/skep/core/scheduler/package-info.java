/// The scheduler: decides where tasks run. Filters exclude nodes, a ranking chooses among the rest,
/// and a text explains why no node is suitable.
///
/// What belongs here: pure placement. What does not: whether a task should exist (`orchestrator`).
/// To refuse nodes for a new reason, add a `NodeFilter`.
@NullMarked
package skep.core.scheduler;

import org.jspecify.annotations.NullMarked;
