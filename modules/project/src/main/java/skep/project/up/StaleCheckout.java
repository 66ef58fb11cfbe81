package skep.project.up;

import skep.common.Danger;
import skep.common.PlanContext;
import skep.project.origin.OriginGuard;
import skep.project.stack.StackBasis;

/// Asks if the checkout lacks commits of the running release, which a deployment would undo. A
/// script stops only if its checkout is an ancestor of the running commit, because a preview after
/// a rebase lacks commits on purpose.
final class StaleCheckout {
  private StaleCheckout() {}

  /// @throws skep.common.UserError with exit code 9 if consent is missing
  static void check(PlanContext context, UpOptions options, StackBasis basis, OriginGuard guard) {
    var running = basis.runningCode().filter(it -> guard.lacks(it.source()));
    if (running.isPresent()) {
      var code = options.images().source().orElse("this checkout");
      var finding =
          "the running release (%s) has commits that %s lacks"
              .formatted(StackBasis.describe(running.get()), code);
      if (context.canAsk() || guard.precedes(running.get().source())) {
        var hint = "pull or merge that commit first; to deploy without it, add --yes";
        options.confirm(context, new Danger(finding, hint), "Deploy without those commits?");
      } else {
        context.warn("note: " + finding);
      }
    }
  }
}
