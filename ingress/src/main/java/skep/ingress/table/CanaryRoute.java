package skep.ingress.table;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.ingress.table.IngressTable.Backend;
import skep.model.ClusterObject.Version;
import skep.model.Fields;

/// The tasks of a new version that get a share of a route's requests.
///
/// @param specVersion of the service; counts begin again with each
/// @param backends at least one
@Json
public record CanaryRoute(
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("Percent") int percent,
    @Json.Property("Backends") List<Backend> backends) {
  public CanaryRoute {
    specVersion = Fields.or(specVersion, Version.NONE);
    backends = Fields.list(backends);
  }
}
