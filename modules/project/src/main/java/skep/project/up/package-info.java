/// The work of `up`: its options, its checks, the plan, and the execution of the plan's steps.
/// Begin with [ProjectUp].
@NullMarked
package skep.project.up;

import org.jspecify.annotations.NullMarked;
