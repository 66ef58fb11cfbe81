/// Client-side operations on volumes, their moves and their backups.
@NullMarked
package skep.project.volume;

import org.jspecify.annotations.NullMarked;
