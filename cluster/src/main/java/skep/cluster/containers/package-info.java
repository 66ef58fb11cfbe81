/// Handles requests about the containers of a node: logs, resource usage, and commands run in them.
/// Only the leader sends such requests, over the node's session, so nothing here opens a port.
///
/// What belongs here: producing the responses. What does not: the transport (`api.http`), talking
/// to an engine (`engine`), and access control (`api`).
@NullMarked
package skep.cluster.containers;

import org.jspecify.annotations.NullMarked;
