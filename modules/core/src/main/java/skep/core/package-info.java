/// The module `core`: everything that the daemon decides. It has the replicated state (`store`),
/// the handlers of users' requests (`requests`), the reconcilers that create and place tasks
/// (`orchestrator`, `allocator`, `scheduler`), and the verdicts of deployments (`deployments`).
///
/// Rules:
///
/// - The code has no thread, clock, file or socket. It gets the state, the time and new ids as
///   arguments, and returns the changes to make. The module `cluster` carries them out.
/// - The same inputs must give the same decisions on every manager, so code that decides uses only
///   ordered collections. `PurityTest` enforces this.
/// - The module never uses `cluster`, `compose` or a client module.
///
/// Begin with `store.ClusterState`, then read `requests.ControlHandler` and `reconcile.Pass`.
@NullMarked
package skep.core;

import org.jspecify.annotations.NullMarked;
