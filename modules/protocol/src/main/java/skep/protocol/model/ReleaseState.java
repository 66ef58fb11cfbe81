package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// What has become of a stack's revision.
///
/// @param hasSucceeded also true of a revision from before verdicts were kept
/// @param isRollbackTarget whether `skep rollback` returns to it
/// @param serving names of the services that run this revision, although a later one has changed
///   them
/// @param isBad whether a rollback has left this version while it was blamed or had failed. It then
///   does not count as succeeded
@Json
public record ReleaseState(
    @Json.Property("Succeeded") boolean hasSucceeded,
    @Json.Property("RollbackTarget") boolean isRollbackTarget,
    @Json.Property("Serving") List<String> serving,
    @Json.Property("Bad") boolean isBad) {
  public ReleaseState {
    serving = Fields.list(serving);
  }
}
