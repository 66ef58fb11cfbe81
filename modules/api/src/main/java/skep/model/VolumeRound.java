package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import skep.model.Volume.Marker;

/// The last round that has copied a volume into one copy. The home records it beside its marker,
/// and then the copy in its manifest.
///
/// @param copyId empty in the round 0, with which a home's record begins
/// @param marker that the volume had
/// @param at by the home's clock, and only for messages
@Json
public record VolumeRound(
    @Json.Property("CopyID") String copyId,
    @Json.Property("Volume") String volume,
    @Json.Property("Marker") Marker marker,
    @Json.Property("Number") long number,
    @Json.Property("At") Instant at) {
  public VolumeRound {
    copyId = Fields.text(copyId);
    volume = Fields.need(volume, "Volume");
    marker = Fields.need(marker, "Marker");
    at = Fields.or(at, Instant.EPOCH);
  }
}
