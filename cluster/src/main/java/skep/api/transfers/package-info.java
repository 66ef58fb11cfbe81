/// The route that grants transfers.
@NullMarked
package skep.api.transfers;

import org.jspecify.annotations.NullMarked;
