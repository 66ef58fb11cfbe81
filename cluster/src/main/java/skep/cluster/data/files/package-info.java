/// Project files on a node: the store of the directory trees that `skep up` has uploaded, and the
/// volumes that are filled from those trees.
@NullMarked
package skep.cluster.data.files;

import org.jspecify.annotations.NullMarked;
