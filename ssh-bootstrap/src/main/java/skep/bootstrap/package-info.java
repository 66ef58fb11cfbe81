/// The module `ssh-bootstrap`: installs skep on hosts over SSH and forms a swarm of them. It also
/// has the SSH connections through which commands reach a remote daemon.
///
/// A bootstrap reads the inventory (`inventory`), collects facts about the hosts (`host`), plans
/// the steps (`plan`) and performs them (`run`).
///
/// Rules:
///
/// - `inventory` and `plan` are pure: they have no clock, randomness or I/O.
/// - Only `ssh` uses the SSH library, JSch. `run` reaches hosts and the swarm through interfaces.
/// - The module may use only `base` and a few packages of `api`. It imports nothing of the daemon.
///
/// Begin with `plan.BootstrapPlan`, then read `run.Bootstrapper`.
@NullMarked
package skep.bootstrap;

import org.jspecify.annotations.NullMarked;
