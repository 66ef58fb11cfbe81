/// The requests that fill a [skep.health.problems.SwarmView] for all interfaces.
///
/// [SwarmViews] reads a view once for a command, and [SwarmWatch] keeps one up to date. The view
/// itself, and all that is judged from it, belong in the module `health`.
@NullMarked
package skep.common.watch;

import org.jspecify.annotations.NullMarked;
