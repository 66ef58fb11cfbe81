/// Project files on a node: the store of trees, and the volumes that are filled from them.
@NullMarked
package skep.cluster.data.files;

import org.jspecify.annotations.NullMarked;
