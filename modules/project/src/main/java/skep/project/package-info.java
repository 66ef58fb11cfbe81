/// The module `project`: the client-side work on a Compose project. It plans a deployment, builds
/// and sends images and files, writes the stack, and follows the rollout.
///
/// Rules:
///
/// - The planner of `up` only reads, and only `up.StepExecutor` sends a write to a stack.
///   `PlannerTest` enforces both.
/// - The module parses no flags, and neither writes to the terminal nor exits. The shell passes in
///   the options, and a context through which the code prints and asks.
/// - It reaches the daemon only through the API. It may use the rules of `core`, but not `cluster`.
///
/// Begin with `up.ProjectUp`, then read `up.UpPlanner`, `up.UpStep` and `up.StepExecutor`.
@NullMarked
package skep.project;

import org.jspecify.annotations.NullMarked;
