/// Everything about users' data: where volumes are (`volumes`), their copies (`copier`), their
/// backups (`backups`), and project files (`files`).
@NullMarked
package skep.cluster.data;

import org.jspecify.annotations.NullMarked;
