package skep.project.up;

import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.project.origin.OriginGuard;
import skep.project.stack.StackBasis;

/// Tells the user of a checkout that would take back commits of the running release.
final class StaleCheckout {
  private StaleCheckout() {}

  /// @throws UserError with exit code 9 if the user is asked, and declines
  static void check(PlanContext context, UpOptions options, StackBasis basis, OriginGuard guard) {
    var running = basis.runningCode().filter(it -> guard.lacks(it.source()));
    if (running.isEmpty()) {
      return;
    }
    context.warn(
        "warning: the running release (%s) has commits that %s, so this takes them back"
            .formatted(
                StackBasis.describe(running.get()),
                options
                    .images()
                    .source()
                    .map("the images of %s lack"::formatted)
                    .orElse("this checkout lacks")));
    context.warn("hint:  to keep them, pull or merge that commit first");
    boolean asks = !options.isDry() && !options.files().assumesYes() && context.canAsk();
    if (asks && !context.answer(new Question.TakeBack(running.get().source().commit()))) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", "");
    }
  }
}
