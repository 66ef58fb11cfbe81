package skep.shell.service;

import java.time.Instant;
import java.util.List;
import skep.health.DisplayWidth;
import skep.health.problems.ReleaseText;
import skep.model.Deployment.DeploymentVerdict;
import skep.protocol.RevisionInfo;
import skep.shell.format.Listing;

/// The table of `skep releases` for a person, with one line for each release.
///
/// @param releases oldest first
/// @param width of the screen, in columns
record ReleaseTable(List<RevisionInfo> releases, Instant now, int width) {
  private static final int WIDTH_FOR_AUTHORS = 110;
  private static final int AUTHOR_WIDTH = 20;
  private static final String SUBJECT = "SUBJECT";

  /// The subjects get the room that the other columns leave.
  Listing<RevisionInfo> listing() {
    int used = listing(0).render("").lines().mapToInt(DisplayWidth::of).max().orElse(0);
    return listing(SUBJECT.length() + Math.max(0, width - used));
  }

  private Listing<RevisionInfo> listing(int subjectWidth) {
    var listing =
        Listing.of(releases)
            .column("Release", each -> Long.toString(each.number()))
            .column("Commit", each -> text(each).commit())
            .column("Subject", SUBJECT, each -> text(each).subject(subjectWidth));
    if (width >= WIDTH_FOR_AUTHORS) {
      listing.column("Author", each -> DisplayWidth.cut(text(each).author(), AUTHOR_WIDTH, "..."));
    }
    return listing.column("Created", each -> text(each).age()).column("Outcome", this::outcome);
  }

  private ReleaseText text(RevisionInfo release) {
    return ReleaseText.of(release, releases, now);
  }

  private String outcome(RevisionInfo release) {
    var verdict = release.deployment().map(it -> it.verdict());
    if (!release.sequel().isEmpty() && !release.hasSucceeded()) {
      return release.sequel();
    } else if (!release.serving().isEmpty()) {
      return "still runs";
    } else if (release.equals(releases.getLast())
        && release.hasSucceeded()
        && release.takenBack().isEmpty()) {
      return "current";
    } else if (release.isMinor() || !release.sequel().isEmpty()) {
      return release.isMinor() ? release.outcome() : release.sequel();
    }
    return verdict
        .map(it -> it == DeploymentVerdict.RUNNING ? "deploying" : it.wire().replace('-', ' '))
        .orElse("");
  }
}
