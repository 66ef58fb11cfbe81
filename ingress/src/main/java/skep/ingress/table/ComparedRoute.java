package skep.ingress.table;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.ClusterObject.Version;
import skep.model.Fields;

/// Names the tasks of a new version among a route's backends, so that their requests are compared
/// with those of the others.
///
/// @param specVersion of the service; counts begin again with each
/// @param followsVisitors whether a browser stays on one version
@Json
public record ComparedRoute(
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("FollowsVisitors") boolean followsVisitors,
    @Json.Property("TaskIDs") List<String> taskIds) {
  public ComparedRoute {
    specVersion = Fields.or(specVersion, Version.NONE);
    taskIds = Fields.list(taskIds);
  }
}
