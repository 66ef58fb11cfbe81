package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Fields;
import skep.model.RevisionSource;
import skep.protocol.model.ReleaseState;

/// An element of `GET /skep/services/{id}/revisions` and `GET /skep/stacks/{name}/revisions`,
/// oldest first. The last one is current.
///
/// @param changes since the revision before, for people; without values of variables
/// @param source of a rollback, that of the revision to which it returned
/// @param deployment the latest of a stack's revision, if it was deployed and that is still kept
/// @param rollbackTo that revision; 0 if it is no rollback, or equals no revision that is kept
/// @param release of a stack's revision
@Json
public record RevisionInfo(
    @Json.Property("Number") long number,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("Changes") List<String> changes,
    @Json.Property("Source") RevisionSource source,
    @Json.Property("RollbackTo") long rollbackTo,
    @Json.Property("Deployment") Optional<Deployment> deployment,
    @Json.Property("Release") Optional<ReleaseState> release) {
  public RevisionInfo {
    changes = Fields.list(changes);
    source = Fields.or(source, RevisionSource.NONE);
    deployment = Fields.option(deployment);
    release = Fields.option(release);
  }

  /// A revision without a verdict counts as succeeded.
  public boolean hasSucceeded() {
    return release
        .map(ReleaseState::hasSucceeded)
        .or(() -> deployment.map(it -> it.verdict() == DeploymentVerdict.SUCCEEDED))
        .orElse(true);
  }

  /// See [ReleaseState#serving].
  public List<String> serving() {
    return release.map(ReleaseState::serving).orElse(List.of());
  }

  /// `4 (1a2b3c4)`
  public String name() {
    return number + (source.commit().isEmpty() ? "" : " (" + source.shortCommit() + ")");
  }

  /// See [Deployment#outcome], and whether it has turned out bad since; may be empty.
  public String outcome() {
    var verdict = deployment.map(Deployment::outcome).orElse("");
    return turnedOutBad() ? verdict + (verdict.isEmpty() ? "" : ", ") + "turned out bad" : verdict;
  }

  /// Whether it is [bad][ReleaseState#isBad], although no verdict says so.
  public boolean turnedOutBad() {
    return release.filter(ReleaseState::isBad).isPresent()
        && deployment.filter(it -> it.verdict() == DeploymentVerdict.FAILED).isEmpty();
  }

  /// One line for people: whether it is a rollback, which services still run it, and its changes.
  ///
  /// @param changed its [#changes] in as many words as there is room for
  public String summary(String changed) {
    var text = changed;
    if (!serving().isEmpty()) {
      text = "still runs " + String.join(", ", serving()) + (text.isEmpty() ? "" : "; " + text);
    }
    var tried = takenBack().map(RevisionSource::shortCommit).orElse("");
    var rollback = rollbackText();
    if (!rollback.isEmpty() && !List.of("", source.shortCommit()).contains(tried)) {
      rollback = "%s failed; %s".formatted(tried, rollback);
    }
    return rollback.isEmpty() || text.isEmpty() ? rollback + text : rollback + ": " + text;
  }

  /// What the swarm has taken back by itself. Empty once a later deployment has judged the restored
  /// version again, because that deployment's commit has not failed.
  public Optional<RevisionSource> takenBack() {
    return deployment
        .filter(it -> source.isRollback() && it.cause() != DeploymentCause.ROLLBACK)
        .filter(it -> it.changesServices() && it.plannedOn() != number)
        .filter(it -> it.verdict() != DeploymentVerdict.SUCCEEDED)
        .map(Deployment::source);
  }

  /// `rollback to 3`; empty if it is no rollback.
  public String rollbackText() {
    return source.isRollback() ? "rollback" + (rollbackTo == 0 ? "" : " to " + rollbackTo) : "";
  }
}
