package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import skep.model.Fields;

/// An imported middleware of Traefik (`GET /skep/middlewares`).
///
/// @param options named like Traefik's labels, in lower case
/// @param closed why the routes that use it refuse all clients; empty: they do not
/// @param notes what is not done as Traefik does it
@Json
public record MiddlewareInfo(
    @Json.Property("Name") String name,
    @Json.Property("Type") String type,
    @Json.Property("Options") SortedMap<String, String> options,
    @Json.Property("Closed") String closed,
    @Json.Property("Notes") List<String> notes) {
  public MiddlewareInfo {
    name = Fields.text(name);
    type = Fields.text(type);
    options = Fields.map(options);
    closed = Fields.text(closed);
    notes = Fields.list(notes);
  }

  /// The body of `POST /skep/middlewares`, which adds or replaces all of them at once.
  ///
  /// @param middlewares only their names and options are read
  @Json
  public record Imported(@Json.Property("Middlewares") List<MiddlewareInfo> middlewares) {
    public Imported {
      middlewares = Fields.list(middlewares);
    }
  }
}
