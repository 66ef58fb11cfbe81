package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.Locale;

/// What a series of recorded numbers is about. The requests of a service, a stack and the swarm are
/// those of their routes; a node's are those that its proxy received.
public enum SeriesKind {
  SWARM,
  STACK,
  SERVICE,
  NODE,
  ROUTE;

  @Json.Value
  public String wire() {
    return name().toLowerCase(Locale.ROOT);
  }
}
