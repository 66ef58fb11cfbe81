/// Records from which git repository and directory a stack was deployed. Stops `up` and `down`
/// before they change a stack that came from elsewhere, or use another swarm than last time.
@NullMarked
package skep.project.origin;

import org.jspecify.annotations.NullMarked;
