/// Overlay networks on Linux: VXLAN devices plugged into the engine's bridges, and the namespace
/// `skep` with a leg in each.
///
/// What belongs here: running what overlay.plan decides. Only the composition root imports it.
@NullMarked
package skep.cluster.overlay.linux;

import org.jspecify.annotations.NullMarked;
