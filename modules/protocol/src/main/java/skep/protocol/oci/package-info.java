/// Image archives, and the protocol that sends an image over the transfer channel. Both clients and
/// nodes use this package.
@NullMarked
package skep.protocol.oci;

import org.jspecify.annotations.NullMarked;
