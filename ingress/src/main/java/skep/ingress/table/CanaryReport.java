package skep.ingress.table;

import io.avaje.jsonb.Json;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;
import skep.model.Fields;

/// The counts of a service's canary since it began, of one route or of several.
@Json
public record CanaryReport(
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("Counts") CanaryCounts counts) {
  public CanaryReport {
    serviceId = Fields.text(serviceId);
    specVersion = Fields.or(specVersion, Version.NONE);
    counts = Fields.or(counts, CanaryCounts.NONE);
  }
}
