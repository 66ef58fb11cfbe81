/// The module `ingress`: the proxy that accepts connections to published ports and HTTP routes on a
/// node, and forwards them to tasks.
///
/// Rules:
///
/// - The proxy faces the internet, so it normally runs as a separate, unprivileged process.
/// - It knows only the routing table that the daemon sends (`ingress.table`), never the swarm's
///   store. The module does not use `core`.
/// - This package has the interface [DataPath] and what its implementations share, such as
///   round-robin, skipping of failed tasks, and counters. The socket code is in `ingress.linux` and
///   `ingress.portable`.
///
/// Begin with [DataPath]. The process starts in `skep.ingress.proxy.ProxyMain`, and
/// docs/design/ingress.md gives the reasons for the design.
@NullMarked
package skep.ingress;

import org.jspecify.annotations.NullMarked;
