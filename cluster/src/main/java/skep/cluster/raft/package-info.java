/// The manager group: a replicated log of commands, with MicroRaft as consensus, JGroups as
/// transport, and one checked file as storage.
///
/// What belongs here: everything that knows Raft, JGroups or MicroRaft. What does not: the meaning
/// of a command; the state is a {@link skep.cluster.raft.RaftStateMachine}. Only the composition
/// root and the store's adapter import it, and only its public types; MicroRaft stays behind {@link
/// skep.cluster.raft.RaftGroup}, so it can be replaced.
@NullMarked
package skep.cluster.raft;

import org.jspecify.annotations.NullMarked;
