package skep.project.rollout;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import skep.model.ClusterObject.Version;

/// A service that a command waits for.
///
/// @param isTied whether only the version that the command wrote counts
/// @param written that version. If it is empty, the first version seen counts
/// @param deployment the id of the deployment that judges the change, if the leader has begun one
@RecordBuilder
public record AwaitedService(
    String id, String name, boolean isTied, Optional<Version> written, Optional<String> deployment)
    implements AwaitedServiceBuilder.With {

  /// For a command that gave the service no new template.
  public static AwaitedService anyVersion(String id, String name) {
    return new AwaitedService(id, name, false, Optional.empty(), Optional.empty());
  }

  /// For a command that gave it one.
  public static AwaitedService changed(String id, String name) {
    return new AwaitedService(id, name, true, Optional.empty(), Optional.empty());
  }
}
