/// A node's work on users' data: copies of volumes (`copier`), their backups (`backups`), and
/// project files (`files`). Which node holds a volume is decided in `skep.core.volumes`.
@NullMarked
package skep.cluster.data;

import org.jspecify.annotations.NullMarked;
