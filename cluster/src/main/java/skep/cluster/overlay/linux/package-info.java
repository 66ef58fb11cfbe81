/// Overlay networks on Linux: VXLAN devices attached to the engine's bridges, and the network
/// namespace `skep`, which has an interface in each network.
///
/// What belongs here: carrying out what `skep.core.overlay.plan` decides. Only the composition root
/// imports it.
@NullMarked
package skep.cluster.overlay.linux;

import org.jspecify.annotations.NullMarked;
