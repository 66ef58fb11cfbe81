/// Collects, on the leader, the reports from which the list of problems is computed. Clients read
/// the same reports through the API.
@NullMarked
package skep.cluster.api.problems;

import org.jspecify.annotations.NullMarked;
