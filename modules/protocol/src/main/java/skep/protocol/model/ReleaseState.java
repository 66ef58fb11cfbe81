package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.model.Deployment;
import skep.model.Fields;

/// What has become of a stack's revision.
///
/// @param hasSucceeded also true of a revision from before verdicts were kept
/// @param isRollbackTarget whether `skep rollback` returns to it
/// @param serving names of the services that run this revision, although a later one has changed
///   them
/// @param isBad whether skep has blamed it for failures. It then does not count as succeeded
/// @param blamedWith the earlier release whose blame it inherits, with the same effect; 0 if none
/// @param isMinor whether a command has made it without replacing a task, so that it had no trial
/// @param original the deployment that made it, if a later one has judged it again
@Json
public record ReleaseState(
    @Json.Property("Succeeded") boolean hasSucceeded,
    @Json.Property("RollbackTarget") boolean isRollbackTarget,
    @Json.Property("Serving") List<String> serving,
    @Json.Property("Bad") boolean isBad,
    @Json.Property("BlamedWith") long blamedWith,
    @Json.Property("Minor") boolean isMinor,
    @Json.Property("Original") Optional<Deployment> original) {
  public ReleaseState {
    serving = Fields.list(serving);
    original = Fields.option(original);
  }
}
