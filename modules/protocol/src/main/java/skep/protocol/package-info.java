/// The module `protocol`: what skep's own clients and its daemon send to each other, beyond the
/// routes of the public client.
///
/// This package has the bodies of requests and responses, and the transfer channel
/// ([TransferStream]). `tree`, `oci` and `backup` have the formats of the files, images and backups
/// that travel on that channel.
///
/// Rules:
///
/// - The JSON names stay as they are, because a swarm runs two releases during an upgrade.
/// - The module sends no request by itself: the typed calls are in the module `common`.
@NullMarked
package skep.protocol;

import org.jspecify.annotations.NullMarked;
