package skep.project.up;

import skep.common.PlanContext;
import skep.project.origin.OriginGuard;
import skep.project.stack.StackBasis;

/// Warns the user if the checkout lacks commits of the running release, which a deployment would
/// undo.
final class StaleCheckout {
  private StaleCheckout() {}

  /// @throws skep.common.UserError with exit code 9 if the user is asked, and declines
  static void check(PlanContext context, UpOptions options, StackBasis basis, OriginGuard guard) {
    var running = basis.runningCode().filter(it -> guard.lacks(it.source()));
    if (running.isPresent()) {
      var code = options.images().source().orElse("this checkout");
      context.warn(
          "warning: the running release (%s) has commits that %s lacks"
              .formatted(StackBasis.describe(running.get()), code));
      context.warn("hint:  unless you mean to leave them out, pull or merge that commit first");
      options.requireConsent(context, "without those commits");
    }
  }
}
