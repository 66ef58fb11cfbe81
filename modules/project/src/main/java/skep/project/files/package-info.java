/// Plans the files of `skep up`. A bind mount of project files becomes a directory tree that is
/// uploaded to the nodes, or a volume that lives on one node.
@NullMarked
package skep.project.files;

import org.jspecify.annotations.NullMarked;
