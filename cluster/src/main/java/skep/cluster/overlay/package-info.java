/// The interface through which a node's agent uses overlay networks.
///
/// What does not belong here: creating the networks on Linux (`overlay.linux`), deciding what to
/// create (`skep.core.overlay.plan`), and allocating addresses (`skep.core.allocator`).
@NullMarked
package skep.cluster.overlay;

import org.jspecify.annotations.NullMarked;
