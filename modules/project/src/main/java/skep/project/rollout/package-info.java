/// Follows the rollout of what a command has written, without printing anything.
@NullMarked
package skep.project.rollout;

import org.jspecify.annotations.NullMarked;
