package skep.project.rollout;

import java.util.Optional;
import skep.model.ClusterObject.Version;

/// A service that a command waits for.
///
/// @param isTied whether only the version that the command wrote counts
/// @param written that version. A leader of level 43 does not tell it; the first one seen counts
///   then
/// @param isOptional whether its failure is only a warning
public record AwaitedService(
    String id, String name, boolean isTied, Optional<Version> written, boolean isOptional) {

  /// For a command that gave the service no new template.
  public static AwaitedService anyVersion(String id, String name) {
    return new AwaitedService(id, name, false, Optional.empty(), false);
  }

  /// For a command that gave it one.
  public static AwaitedService changed(String id, String name) {
    return new AwaitedService(id, name, true, Optional.empty(), false);
  }

  /// With the name that the user gave.
  public AwaitedService withName(String given) {
    return new AwaitedService(id, given, isTied, written, isOptional);
  }

  public AwaitedService withOptional(boolean is) {
    return new AwaitedService(id, name, isTied, written, is);
  }
}
