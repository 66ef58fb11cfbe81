/// Docker's JSON: the table of its fields, and reading and writing by that table.
@NullMarked
package skep.cluster.api.json;

import org.jspecify.annotations.NullMarked;
