/// Image archives, and the exchange of an image over a transfer. Clients and nodes both use them.
@NullMarked
package skep.oci;

import org.jspecify.annotations.NullMarked;
