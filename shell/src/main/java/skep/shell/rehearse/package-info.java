/// `skep rehearse`.
@NullMarked
package skep.shell.rehearse;

import org.jspecify.annotations.NullMarked;
