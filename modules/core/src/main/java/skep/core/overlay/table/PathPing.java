package skep.core.overlay.table;

import io.avaje.jsonb.Json;

/// The result of a ping from one node's address in an overlay network to another node's.
///
/// @param peerId id of the other node
/// @param networkId empty if the ping went to the other node's address in the tunnel
/// @param isEncrypted whether the network is encrypted, so that the ping went through WireGuard's
///   port
@Json
public record PathPing(
    @Json.Property("Peer") String peerId,
    @Json.Property("Network") String networkId,
    @Json.Property("Encrypted") boolean isEncrypted,
    @Json.Property("Answered") boolean isAnswered) {}
