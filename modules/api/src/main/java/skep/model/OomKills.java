package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Optional;

/// The processes of a task that the kernel has killed for lack of memory.
///
/// @param last when the latest was killed, by the node's clock
@Json
public record OomKills(@Json.Property("Count") int count, @Json.Property("Last") Instant last) {

  public OomKills {
    last = Fields.or(last, Instant.EPOCH);
  }

  /// Zero if there are none.
  public static int count(Optional<OomKills> kills) {
    return kills.map(OomKills::count).orElse(0);
  }
}
