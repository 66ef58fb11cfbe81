/// A manager's part in recorded numbers: its endpoints, its record of the swarm's state, and its
/// copies to other managers.
@NullMarked
package skep.cluster.api.stats;

import org.jspecify.annotations.NullMarked;
