/// The ingress table that every node serves, and the router that computes it from the swarm's
/// state.
///
/// What belongs here: immutable records of the table, the difference between two tables, and the
/// pure choice of backends. What does not: sockets and counters (ingress), and the version that
/// each node has (dispatcher). Imports model and store; session, dispatcher, agent, ingress and its
/// data paths import it.
@NullMarked
package skep.ingress.table;

import org.jspecify.annotations.NullMarked;
