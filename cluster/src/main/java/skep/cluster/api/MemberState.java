package skep.cluster.api;

import io.avaje.jsonb.Json;
import skep.protocol.model.Epoch;

/// Response to `GET /skep/member`: what a member knows of its own place in its swarm.
///
/// @param epoch the newest that this node has seen
/// @param hasLog whether it has a manager's log, even if its manager is stopped
/// @param isOutdated whether that log is of an earlier epoch
/// @param hasExpired whether its certificate has expired
@Json
public record MemberState(
    @Json.Property("ClusterID") String clusterId,
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Epoch") Epoch epoch,
    @Json.Property("HasLog") boolean hasLog,
    @Json.Property("Outdated") boolean isOutdated,
    @Json.Property("Expired") boolean hasExpired) {}
