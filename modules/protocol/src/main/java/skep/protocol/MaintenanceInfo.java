package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import skep.model.Fields;
import skep.model.Maintenance.MaintenanceScope;
import skep.model.Maintenance.MaintenanceSpec;

/// A project or host name in maintenance (`GET /skep/maintenance`).
///
/// @param routes those that it covers now; none after `skep down`
/// @param stacks of these routes' services
@Json
public record MaintenanceInfo(
    @Json.Property("Name") String name,
    @Json.Property("Scope") MaintenanceScope scope,
    @Json.Property("Since") Instant since,
    @Json.Property("Spec") MaintenanceSpec spec,
    @Json.Property("Routes") List<String> routes,
    @Json.Property("Stacks") List<String> stacks) {

  public MaintenanceInfo {
    routes = Fields.list(routes);
    stacks = Fields.list(stacks);
  }
}
