/// A manager's work on recorded statistics: the API routes that query them, the recording of the
/// swarm's state each minute, and the copying of records to the other managers.
@NullMarked
package skep.cluster.api.stats;

import org.jspecify.annotations.NullMarked;
