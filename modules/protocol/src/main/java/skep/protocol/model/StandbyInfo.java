package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.Fields;

/// The standby copy of a volume, as part of [VolumeInfo].
///
/// @param volumes that are copied and promoted together
/// @param nodeId of the whole copy or, without one, of the node that gets the first; may be empty
/// @param nodeState as in [VolumeInfo.CopyInfo]
/// @param asOf the instant of the whole copy; empty: there is none
/// @param since from when a first copy is due
/// @param error why the last round failed, or why none can start
@Json
public record StandbyInfo(
    @Json.Property("Interval") Duration interval,
    @Json.Property("MaxPause") Duration maxPause,
    @Json.Property("Volumes") List<String> volumes,
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Node") String node,
    @Json.Property("NodeState") String nodeState,
    @Json.Property("AsOf") Optional<Instant> asOf,
    @Json.Property("Since") Instant since,
    @Json.Property("Error") String error) {
  private static final Duration GRACE = Duration.ofMinutes(1);

  public StandbyInfo {
    volumes = Fields.list(volumes);
    nodeId = Fields.text(nodeId);
    node = Fields.text(node);
    nodeState = Fields.text(nodeState);
    asOf = Fields.option(asOf);
    error = Fields.text(error);
  }

  /// Whether the copy is older than two intervals and a minute, or the first one takes that long.
  public boolean isLate(Instant now) {
    return now.isAfter(asOf.orElse(since).plus(interval.multipliedBy(2)).plus(GRACE));
  }
}
