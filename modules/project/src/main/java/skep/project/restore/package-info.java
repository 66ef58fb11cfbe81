/// Restores a project's volumes, secrets and variables from its backups.
@NullMarked
package skep.project.restore;

import org.jspecify.annotations.NullMarked;
