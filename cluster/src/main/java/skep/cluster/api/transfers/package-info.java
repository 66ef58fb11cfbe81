/// The route that grants transfers.
@NullMarked
package skep.cluster.api.transfers;

import org.jspecify.annotations.NullMarked;
