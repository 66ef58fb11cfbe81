package skep.project.stack;

import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.model.Deployment.DeploymentVerdict;
import skep.protocol.RevisionInfo;

/// Stands before a command that would deploy a release which has not succeeded.
public final class FailedRelease {
  private FailedRelease() {}

  /// Warns, and on a terminal asks.
  ///
  /// @param asks false for a dry run, or if the user has agreed by a flag
  /// @throws UserError if the user declines
  public static void confirm(
      PlanContext context, String stack, RevisionInfo release, boolean asks) {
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
    context.warn(
        "warning: release %s of %s %s"
            .formatted(context.isForPerson() ? release.number() : release.name(), stack, fault));
    if (asks && context.canAsk() && !context.answer(new Question.Deploy("it anyway"))) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION,
          "not confirmed; nothing was changed",
          "see `skep releases -p %s`".formatted(stack));
    }
  }
}
