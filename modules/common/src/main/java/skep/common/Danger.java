package skep.common;

import java.util.List;

/// A danger to production that a command accepts only with the user's consent. On a terminal the
/// command asks. In a script it exits with 9 and names the flag that answers. A dry run only warns.
///
/// @param finding what the command has seen
/// @param hint the ways to go on, with their flags
public record Danger(String finding, String hint) {
  /// Reports the danger, and returns whether the caller has to ask now. A dry run asks nothing.
  ///
  /// @throws UserError with exit code 9 if there is no terminal
  public boolean report(PlanContext context, boolean isDry) {
    if (!isDry && !context.canAsk()) {
      throw new UserError(Exit.NEEDS_CONFIRMATION, finding + "; nothing was changed", hint);
    }
    context.warn("warning: " + finding);
    context.warn("hint:  " + (isDry ? "without --dry-run, the command would ask; " : "") + hint);
    return !isDry;
  }

  /// Returns if the command may go on.
  ///
  /// @param isAccepted whether a flag has answered in advance
  /// @throws UserError with exit code 9 if consent is missing
  public void confirm(PlanContext context, boolean isDry, boolean isAccepted, String question) {
    if (isAccepted) {
      context.warn("warning: " + finding);
    } else if (report(context, isDry) && !context.answer(new Question.Confirm(finding, question))) {
      throw declined();
    }
  }

  /// Returns the option that the user types, or `safe` in a dry run.
  ///
  /// @throws UserError with exit code 9 if the user chooses neither
  public String choose(PlanContext context, boolean isDry, String safe, String risky) {
    return report(context, isDry)
        ? context
            .answer(new Question.Choose(finding, List.of(safe, risky)))
            .orElseThrow(Danger::declined)
        : safe;
  }

  private static UserError declined() {
    return new UserError(Exit.NEEDS_CONFIRMATION, "not confirmed; nothing was changed", "");
  }
}
