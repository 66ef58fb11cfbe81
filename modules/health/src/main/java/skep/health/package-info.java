/// The module `health`: judges and words the swarm's state for all interfaces, with its problems
/// and their remedies. Pure: no clock, no I/O, no terminal.
///
/// What belongs here: arithmetic and wording that the command line, the API and the dashboard must
/// agree on. What does not: layout, colours and flags (shell), and decisions that change the swarm.
/// Everything above the decisions layer may import it.
@NullMarked
package skep.health;

import org.jspecify.annotations.NullMarked;
