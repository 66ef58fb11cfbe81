package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;

/// What a node receives about a volume that has its home there. Not stored.
///
/// @param rounds of the volume's copies on all nodes
/// @param waitsIfBehind whether no container may start if one of those copies is newer
@Json
public record VolumeClaim(
    @Json.Property("Name") String name,
    @Json.Property("Marker") Marker marker,
    @Json.Property("State") HomeState state,
    @Json.Property("Rounds") List<VolumeRound> rounds,
    @Json.Property("WaitsIfBehind") boolean waitsIfBehind) {
  public VolumeClaim {
    name = Fields.need(name, "Name");
    marker = Fields.need(marker, "Marker");
    state = Fields.need(state, "State");
    rounds = Fields.list(rounds);
  }
}
