/// Backups and restores of volumes on a node, with tar and restic. docs/design/backups.md has the
/// reasons.
@NullMarked
package skep.cluster.data.backups;

import org.jspecify.annotations.NullMarked;
