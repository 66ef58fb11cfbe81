/// Copies of volumes on a node: rounds, the copy store, and installing a copy as the data.
/// docs/design/copier.md has the reasons.
@NullMarked
package skep.cluster.data.copier;

import org.jspecify.annotations.NullMarked;
