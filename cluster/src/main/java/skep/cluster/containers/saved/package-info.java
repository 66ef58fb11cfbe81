/// The logs of removed containers on one node: their files, their limits, saving and reading.
///
/// What does not belong here: requests (`containers`) and merging across nodes (`api.logs`).
@NullMarked
package skep.cluster.containers.saved;

import org.jspecify.annotations.NullMarked;
