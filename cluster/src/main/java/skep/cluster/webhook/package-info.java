/// Sends notices to a web address.
///
/// What belongs here: HTTP. What does not: which notices there are (`notices`), and when they are
/// sent again (`manager`).
@NullMarked
package skep.cluster.webhook;

import org.jspecify.annotations.NullMarked;
