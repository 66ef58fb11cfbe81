package skep.cluster.api;

import io.avaje.jsonb.Json;
import java.util.Optional;
import skep.core.dispatch.EpochRule.Sighting;
import skep.model.Fields;
import skep.model.KeptWrites;
import skep.protocol.model.Epoch;

/// What a manager tells another one that may be of another epoch. The response is only an epoch.
///
/// @param address of the sender, only for display
/// @param met a voter of the sender's group that has begun a newer epoch
/// @param held the writes that a host on the old side of a recovery holds
@Json
public record Greeting(
    @Json.Property("Epoch") Epoch epoch,
    @Json.Property("Addr") String address,
    @Json.Property("Met") Optional<Sighting> met,
    @Json.Property("Held") Optional<KeptWrites> held) {
  public Greeting {
    epoch = Epoch.orFirst(epoch);
    address = Fields.text(address);
    met = Fields.option(met);
    held = Fields.option(held);
  }
}
