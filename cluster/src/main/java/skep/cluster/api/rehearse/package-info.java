/// The API route that sends a copy of the swarm's state to `skep rehearse`, which simulates
/// failures on that copy.
@NullMarked
package skep.cluster.api.rehearse;

import org.jspecify.annotations.NullMarked;
