/// The API routes of volume backups, and the leader's calls to the nodes that make them.
@NullMarked
package skep.cluster.api.backups;

import org.jspecify.annotations.NullMarked;
