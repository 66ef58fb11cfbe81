/// The leader's input to the list of problems, for the metrics and the webhook.
@NullMarked
package skep.cluster.api.problems;

import org.jspecify.annotations.NullMarked;
