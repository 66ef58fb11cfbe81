package skep.project.rollout;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import skep.model.ClusterObject.Version;

/// A service that a command waits for.
///
/// @param isTied whether only the version that the command wrote counts
/// @param written that version. A leader of level 43 does not tell it; the first one seen counts
///   then
/// @param isOptional whether its failure is only a warning
@RecordBuilder
public record AwaitedService(
    String id, String name, boolean isTied, Optional<Version> written, boolean isOptional)
    implements AwaitedServiceBuilder.With {

  /// For a command that gave the service no new template.
  public static AwaitedService anyVersion(String id, String name) {
    return new AwaitedService(id, name, false, Optional.empty(), false);
  }

  /// For a command that gave it one.
  public static AwaitedService changed(String id, String name) {
    return new AwaitedService(id, name, true, Optional.empty(), false);
  }
}
