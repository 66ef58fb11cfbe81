package skep.model;

import io.avaje.jsonb.Json;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;

/// What a node receives about a volume that has its home there. Not stored.
@Json
public record VolumeClaim(
    @Json.Property("Name") String name,
    @Json.Property("Marker") Marker marker,
    @Json.Property("State") HomeState state) {
  public VolumeClaim {
    name = Fields.need(name, "Name");
    marker = Fields.need(marker, "Marker");
    state = Fields.need(state, "State");
  }
}
