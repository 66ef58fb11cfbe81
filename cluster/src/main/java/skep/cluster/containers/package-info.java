/// Requests about the containers of a node: logs, resource usage, and commands run in them. Only
/// the leader sends them, over the node's session, so nothing here opens a port.
///
/// What belongs here: the responses. What does not: sending requests and responses (`api.http`),
/// talking to an engine (`engine`), and access control (`api`).
@NullMarked
package skep.cluster.containers;

import org.jspecify.annotations.NullMarked;
