/// Where the data of volumes is, and what follows for tasks.
///
/// What belongs here: pure queries and rules over the state. What does not: writing homes
/// (`orchestrator`, `scheduler`), refusing requests (`manager`), and the volumes themselves
/// (`agent`).
@NullMarked
package skep.core.volumes;

import org.jspecify.annotations.NullMarked;
