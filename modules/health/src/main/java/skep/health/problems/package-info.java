/// A live view of a swarm for all interfaces: its objects, manager group, health and events.
///
/// What belongs here: [SwarmView] and the problems that it shows, which are pure. What does not:
/// the requests that fill it (`skep.common.watch`), and anything of a terminal.
@NullMarked
package skep.health.problems;

import org.jspecify.annotations.NullMarked;
