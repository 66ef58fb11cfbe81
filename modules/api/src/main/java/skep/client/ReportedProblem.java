package skep.client;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// A problem that only managers can see, as part of [SwarmStatus].
///
/// @param kind as `skep status` shows it in JSON; the list is open
/// @param services names of those that it affects, unless its subject is a service
@Json
public record ReportedProblem(
    @Json.Property("Kind") String kind,
    @Json.Property("ID") String id,
    @Json.Property("Name") String name,
    @Json.Property("Error") boolean isError,
    @Json.Property("Cause") String cause,
    @Json.Property("Text") String text,
    @Json.Property("Fix") String fix,
    @Json.Property("Services") List<String> services) {

  public ReportedProblem {
    kind = Fields.text(kind);
    id = Fields.text(id);
    name = Fields.text(name);
    cause = Fields.text(cause);
    text = Fields.text(text);
    fix = Fields.text(fix);
    services = Fields.list(services);
  }

  /// Returns a problem that names no affected services.
  public static ReportedProblem of(
      String kind, String id, String name, boolean isError, String cause, String text, String fix) {
    return new ReportedProblem(kind, id, name, isError, cause, text, fix, List.of());
  }
}
