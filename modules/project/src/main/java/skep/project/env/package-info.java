/// The variables that the swarm keeps for projects, and what a change of them means for the
/// deployed services.
@NullMarked
package skep.project.env;

import org.jspecify.annotations.NullMarked;
