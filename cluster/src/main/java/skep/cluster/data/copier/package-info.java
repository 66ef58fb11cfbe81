/// Copies of volumes on a node: rounds, the copy store, and installing a copy as the data.
/// docs/design/volumes.md has the reasons.
@NullMarked
package skep.cluster.data.copier;

import org.jspecify.annotations.NullMarked;
