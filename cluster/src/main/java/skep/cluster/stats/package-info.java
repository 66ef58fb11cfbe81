/// Recorded statistics: the format of one minute's measurements (a frame), the files in which a
/// manager stores the frames, and the queries over those files. See docs/design/stats.md.
@NullMarked
package skep.cluster.stats;

import org.jspecify.annotations.NullMarked;
