package skep.core.requests;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import skep.model.RootKey.RootRotation;

/// Secrets of an update of the swarm, besides the new settings.
///
/// @param workerToken the new token; empty: unchanged, as for the other fields
/// @param unlockKey needed by restarted managers
/// @param rotation the rotation of the root CA that begins
/// @param webhook the new address for notices; an empty text: none from now on
@RecordBuilder
public record ClusterSecrets(
    Optional<String> workerToken,
    Optional<String> managerToken,
    Optional<String> unlockKey,
    Optional<RootRotation> rotation,
    Optional<String> webhook)
    implements ClusterSecretsBuilder.With {

  public static final ClusterSecrets NONE =
      new ClusterSecrets(
          Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

  @Override
  public String toString() {
    return "ClusterSecrets[***]";
  }
}
