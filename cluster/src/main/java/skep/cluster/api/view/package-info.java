/// What several resources show of a state or a change: volumes and dry runs.
@NullMarked
package skep.cluster.api.view;

import org.jspecify.annotations.NullMarked;
