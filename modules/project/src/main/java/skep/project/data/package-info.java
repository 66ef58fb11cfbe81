/// Makes sure that a Compose project keeps its data when a volume, a service or the project is
/// renamed.
@NullMarked
package skep.project.data;

import org.jspecify.annotations.NullMarked;
