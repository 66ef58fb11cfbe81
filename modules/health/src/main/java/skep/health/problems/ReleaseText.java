package skep.health.problems;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.health.BackupText;
import skep.health.DifferenceText;
import skep.health.DisplayWidth;
import skep.health.SafeText;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.RevisionSource;
import skep.protocol.RevisionInfo;

/// A release as every screen names it. Its texts are safe to print, and their wording may change.
///
/// @param commit abbreviated; empty if none is known
/// @param subject the commit's subject in quotes, or else what the release has changed
/// @param author of the commit, or who has made a change by command
public record ReleaseText(long number, String commit, String subject, String author, String age) {

  /// @param all the project's releases, oldest first
  public static ReleaseText of(RevisionInfo release, List<RevisionInfo> all, Instant now) {
    var source = source(release);
    var subject = source.subject().map(text -> "\"" + text + "\"").orElse("");
    if (source.isRollback()) {
      subject = (release.rollbackText() + " " + subject).strip();
    } else if (subject.isEmpty()) {
      var changes = DifferenceText.ofStack(release.changes(), DifferenceText::brief);
      subject = DifferenceText.withoutDigests(String.join(", ", changes));
    }
    return new ReleaseText(
        release.number(),
        SafeText.line(commit(source, release, all)),
        SafeText.line(subject),
        SafeText.line(
            release
                .commandAuthor()
                .orElse(source.isRollback() || source.commit().isEmpty() ? "" : source.author())),
        BackupText.ago(release.createdAt(), now));
  }

  /// What was deployed. A release that the swarm has taken back is stored with the source to which
  /// it returned, so only its deployment knows the commit that failed.
  public static RevisionSource source(RevisionInfo release) {
    return release.takenBack().orElse(release.source());
  }

  /// A change by command keeps the code of the release before it, unless it changes an image. After
  /// a failure, services may run different commits, so none is named.
  private static String commit(
      RevisionSource source, RevisionInfo release, List<RevisionInfo> all) {
    var cause = release.deployment().map(Deployment::cause);
    boolean isEdit = release.isMinor() || cause.equals(Optional.of(DeploymentCause.EDIT));
    if (!source.commit().isEmpty() || !isEdit || release.changesImages()) {
      return source.shortCommit();
    }
    return all.stream()
        .filter(it -> it.number() == release.number() - 1)
        .filter(it -> it.hasSucceeded() || it.rollbackTo() != 0 || !it.sequel().isEmpty())
        .findFirst()
        .map(before -> commit(before.source(), before, all))
        .orElse("");
  }

  /// `5 (7db39fe "New banner"), 7m ago`. Only the subject is cut to fit into `width` columns.
  public String line(int width) {
    int room = width - DisplayWidth.of("%d (%s ), %s".formatted(number, commit, age));
    var origin = (commit + " " + subject(room)).strip();
    return "%d%s, %s".formatted(number, origin.isEmpty() ? "" : " (" + origin + ")", age);
  }

  /// The subject in at most `width` columns.
  public String subject(int width) {
    return DisplayWidth.cut(subject, width, subject.endsWith("\"") ? "...\"" : "...");
  }
}
