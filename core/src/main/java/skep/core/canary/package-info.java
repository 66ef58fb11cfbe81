/// Which tasks are canaries, and what their requests say about a new version.
@NullMarked
package skep.core.canary;

import org.jspecify.annotations.NullMarked;
