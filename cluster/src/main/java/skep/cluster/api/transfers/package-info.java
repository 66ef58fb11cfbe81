/// The API route that authorizes a bulk transfer, such as the upload of an image. See
/// `skep.cluster.transfer`.
@NullMarked
package skep.cluster.api.transfers;

import org.jspecify.annotations.NullMarked;
