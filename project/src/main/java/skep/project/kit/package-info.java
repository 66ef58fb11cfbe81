/// What all work on a project shares: the daemon's API, time, errors, and the way to the user.
@NullMarked
package skep.project.kit;

import org.jspecify.annotations.NullMarked;
