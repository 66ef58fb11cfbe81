package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Fields;
import skep.model.HistoryEntry.Author;
import skep.model.RevisionSource;
import skep.protocol.model.ReleaseState;

/// An element of `GET /skep/services/{id}/revisions` and `GET /skep/stacks/{name}/revisions`,
/// oldest first. The last one is current.
///
/// @param changes since the revision before, for people; without values of variables. For a release
///   that was taken back, they are what it attempted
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

  /// The newest of a stack's releases that was on trial. Its verdict describes what runs.
  ///
  /// @param releases oldest first, and at least one
  public static RevisionInfo lastJudged(List<RevisionInfo> releases) {
    return releases.reversed().stream()
        .filter(it -> it.deployment.isPresent() || !it.isMinor())
        .findFirst()
        .orElse(releases.getLast());
  }

  /// See [ReleaseState#isMinor].
  public boolean isMinor() {
    return release.filter(ReleaseState::isMinor).isPresent();
  }

  /// Whether one of a stack's services has got another image.
  public boolean changesImages() {
    return changes.stream().anyMatch(change -> change.matches("[^ ]+: Image\\b.*"));
  }

  /// See [ReleaseState#blamedWith].
  public long blamedWith() {
    return release.map(ReleaseState::blamedWith).orElse(0L);
  }

  /// This release with the deployment that made it, for lists. A repeated `up` changes no row.
  public RevisionInfo asListed() {
    var first = release.flatMap(ReleaseState::original).or(() -> deployment);
    return new RevisionInfo(
        number, createdAt, changes, source, rollbackTo, first.filter(_ -> !isMinor()), release);
  }

  /// Who has made it, if that was a command without a commit.
  public Optional<String> commandAuthor() {
    return isMinor()
        ? Optional.of(source.author())
        : deployment
            .filter(it -> it.cause() != DeploymentCause.FILES && it.source().commit().isEmpty())
            .flatMap(Deployment::author)
            .map(Author::text);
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

  /// See [Deployment#outcome], and what has become known since; may be empty.
  public String outcome() {
    var verdict = deployment.map(Deployment::outcome).orElse(isMinor() ? "applied" : "");
    return verdict.isEmpty() || sequel().isEmpty() ? verdict + sequel() : verdict + ", " + sequel();
  }

  /// What has become known since the verdict, such as `turned out bad`; may be empty.
  public String sequel() {
    boolean hasFailed =
        deployment.filter(it -> it.verdict() != DeploymentVerdict.SUCCEEDED).isPresent();
    if (turnedOutBad()) {
      return "turned out bad";
    } else if (hasFailed) {
      return hasSucceeded() && takenBack().isEmpty() ? "succeeded later" : "";
    }
    return blamedWith() == 0 ? "" : "blamed with " + blamedWith();
  }

  /// Whether it is [bad][ReleaseState#isBad], although no verdict says so.
  public boolean turnedOutBad() {
    return release.filter(ReleaseState::isBad).isPresent()
        && deployment.stream().allMatch(it -> it.verdict() == DeploymentVerdict.SUCCEEDED);
  }

  /// One line for people: whether it is a rollback, which services still run it, and its changes.
  ///
  /// @param changed its [#changes] in as many words as there is room for
  public String summary(String changed) {
    boolean isAttempt = takenBack().isPresent() && !changed.isEmpty();
    var text = isAttempt ? "tried " + changed : changed;
    if (!serving().isEmpty()) {
      text = "still runs " + String.join(", ", serving()) + (text.isEmpty() ? "" : "; " + text);
    }
    var tried = takenBack().map(RevisionSource::shortCommit).orElse("");
    var rollback = rollbackText();
    if (!List.of("", source.shortCommit()).contains(tried)) {
      rollback = tried + " failed" + (rollback.isEmpty() ? "" : "; " + rollback);
    }
    return rollback.isEmpty() || text.isEmpty()
        ? rollback + text
        : rollback + (isAttempt ? "; " : ": ") + text;
  }

  /// What the swarm has taken back by itself. Outside [lists][#asListed], it is empty once a later
  /// deployment has judged the restored version again.
  public Optional<RevisionSource> takenBack() {
    return deployment
        .filter(it -> source.isRollback() || it.verdict() == DeploymentVerdict.ROLLED_BACK)
        .filter(it -> it.cause() != DeploymentCause.ROLLBACK)
        .filter(it -> it.changesServices() && it.isOriginal())
        .filter(it -> it.verdict() != DeploymentVerdict.SUCCEEDED)
        .map(Deployment::source);
  }

  /// `rollback to 3`; empty if it is no rollback.
  public String rollbackText() {
    return source.isRollback() ? "rollback" + (rollbackTo == 0 ? "" : " to " + rollbackTo) : "";
  }
}
