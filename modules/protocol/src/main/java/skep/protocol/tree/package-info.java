/// Snapshots of a project's files, and how they are sent. Shared by clients and nodes.
@NullMarked
package skep.protocol.tree;

import org.jspecify.annotations.NullMarked;
