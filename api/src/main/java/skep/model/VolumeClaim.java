package skep.model;

import io.avaje.jsonb.Json;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;

/// What a node is told about a volume whose home it is. Not stored.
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
