/// Sends notices to the swarm's webhook.
///
/// What belongs here: the HTTP request. What does not: which notices exist (`skep.core.notices`),
/// and when a failed request is repeated (`manager.jobs`).
@NullMarked
package skep.cluster.webhook;

import org.jspecify.annotations.NullMarked;
