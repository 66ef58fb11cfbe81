package skep.project.stack;

import skep.common.Danger;
import skep.common.PlanContext;
import skep.model.Deployment.DeploymentVerdict;
import skep.protocol.RevisionInfo;

/// Stands before a command that would deploy a release which has not succeeded.
public final class FailedRelease {
  private FailedRelease() {}

  /// @param isAccepted whether the user has agreed by `--yes`
  /// @throws skep.common.UserError with exit code 9 if consent is missing
  public static void confirm(
      PlanContext context, String stack, RevisionInfo release, boolean isDry, boolean isAccepted) {
    if (release.hasSucceeded()) {
      return;
    }
    var why =
        release
            .deployment()
            .filter(it -> it.verdict() != DeploymentVerdict.SUCCEEDED)
            .map(it -> it.outcome() + (it.reason().isEmpty() ? "" : ": " + it.reason()))
            .orElse("one of its services has a version without a success");
    var fault =
        release.turnedOutBad()
            ? "turned out bad"
            : release.blamedWith() != 0
                ? "has an image or a value of release %d, which turned out bad"
                    .formatted(release.blamedWith())
                : "has not succeeded (%s)".formatted(why);
    new Danger(
            "release %s of %s %s"
                .formatted(context.isForPerson() ? release.number() : release.name(), stack, fault),
            "see `skep releases -p %s`; to deploy it anyway, add --yes".formatted(stack))
        .confirm(context, isDry, isAccepted, "Deploy it anyway?");
  }
}
