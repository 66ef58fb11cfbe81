/// Recorded numbers: their frames, a manager's files of them, and the queries over those.
@NullMarked
package skep.cluster.stats;

import org.jspecify.annotations.NullMarked;
