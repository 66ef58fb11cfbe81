package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// The nodes that have not confirmed the newest routes, by name (`GET /skep/routes/unconfirmed`).
///
/// @param down if such a node is only cut off from the managers, it serves earlier routes
@Json
public record UnconfirmedNodes(
    @Json.Property("Awaited") List<String> awaited, @Json.Property("Down") List<String> down) {

  public UnconfirmedNodes {
    awaited = Fields.list(awaited);
    down = Fields.list(down);
  }
}
