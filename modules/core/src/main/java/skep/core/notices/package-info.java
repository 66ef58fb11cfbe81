/// Decides which notices about the swarm are sent to its webhook.
///
/// What belongs here: the pure decision. What does not: queueing and sending
/// (`skep.cluster.manager.jobs`), HTTP (`skep.cluster.webhook`), and judging the health of services
/// (`skep.health`).
@NullMarked
package skep.core.notices;

import org.jspecify.annotations.NullMarked;
