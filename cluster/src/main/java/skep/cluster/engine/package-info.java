/// The port to a node's container engine.
///
/// What belongs here: the port and its types. What does not: Docker's API (engine.docker), the
/// engine without Docker (engine.embedded), and deciding what to do (agent).
@NullMarked
package skep.cluster.engine;

import org.jspecify.annotations.NullMarked;
