/// `skep backup`: the backups of a whole project, and their setup.
@NullMarked
package skep.shell.backup;

import org.jspecify.annotations.NullMarked;
