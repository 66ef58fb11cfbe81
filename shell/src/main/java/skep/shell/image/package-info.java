/// `skep image ...` and `skep registry ...`.
@NullMarked
package skep.shell.image;

import org.jspecify.annotations.NullMarked;
