/// Where a stack came from: the facts from git, and the guard of `up` and `down`.
@NullMarked
package skep.project.origin;

import org.jspecify.annotations.NullMarked;
