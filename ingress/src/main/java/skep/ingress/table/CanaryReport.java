package skep.ingress.table;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.CanaryCounts;
import skep.model.ClusterObject.Version;
import skep.model.Fields;

/// The counts of a service's version on trial since that began, of one route or of several.
///
/// @param failed visitors that `counts` leave out, because other nodes may have seen them fail too
/// @param oldWaiting requests to the old tasks that are not counted yet, because they have no
///   response
@Json
public record CanaryReport(
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("Counts") CanaryCounts counts,
    @Json.Property("FailedVisitors") List<FailedVisitor> failed,
    @Json.Property("OldWaiting") long oldWaiting) {

  public CanaryReport {
    serviceId = Fields.text(serviceId);
    specVersion = Fields.or(specVersion, Version.NONE);
    counts = Fields.or(counts, CanaryCounts.NONE);
    failed = Fields.list(failed);
  }

  /// @param percent the new version's share at the time
  @Json
  public record FailedVisitor(
      @Json.Property("ID") long id,
      @Json.Property("New") boolean isOfNew,
      @Json.Property("Percent") int percent) {}
}
