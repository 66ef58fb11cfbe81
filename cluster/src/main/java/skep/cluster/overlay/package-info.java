/// The overlay networks of a node as its agent needs them.
///
/// What belongs here: the port. What does not: how a system builds networks (overlay.linux), what
/// has to be built (overlay.plan), who decides on addresses (allocator).
@NullMarked
package skep.cluster.overlay;

import org.jspecify.annotations.NullMarked;
