/// Copies volumes between nodes in incremental rounds, stores the copies that a node receives, and
/// installs a copy as a volume's data. docs/design/volumes.md gives the reasons for the design.
@NullMarked
package skep.cluster.data.copier;

import org.jspecify.annotations.NullMarked;
