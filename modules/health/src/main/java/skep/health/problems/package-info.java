/// The whole view of a swarm ([SwarmView]), and the list of its problems ([ProblemList]). Pure.
///
/// What belongs here: code that judges the daemon's responses together. What does not: the requests
/// that fill the view (`skep.common.watch`), and anything of a terminal.
@NullMarked
package skep.health.problems;

import org.jspecify.annotations.NullMarked;
