package skep.project.data;

import java.util.List;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.Question;
import skep.common.UserError;
import skep.common.UserInterface.DataDecision;
import skep.health.SafeText;

/// Decides between keeping data and starting empty: by an option, or by a question.
public record DataChoice(PlanContext context, DataOptions options) {
  /// @param isRestore whether a restore fills the new volumes, so that nothing starts empty
  /// @param prunes whether services that are no longer in the files are removed anyway
  public record DataOptions(
      DataDecision decision, boolean isDry, boolean isRestore, boolean prunes) {}

  boolean isRestore() {
    return options.isRestore();
  }

  /// Whether an earlier writer of kept data may be removed without a question.
  boolean mayRemoveWriters() {
    return options.prunes() || options.decision() == DataDecision.KEEP;
  }

  /// Whether an option has decided, or somebody can be asked.
  private boolean canDecide() {
    return options.decision() != DataDecision.UNDECIDED || (context.canAsk() && !options.isDry());
  }

  /// One thing to decide.
  ///
  /// @param effect of keeping
  /// @param obstacle why the data cannot be kept, and what to do; empty if it can
  record DataQuestion(String finding, String effect, String obstacle) {}

  /// @return the questions whose answer is to keep the data; none in a dry run without a flag
  /// @throws UserError with exit code 9 unless all are decided
  List<DataQuestion> kept(List<DataQuestion> questions) {
    if (questions.isEmpty() || canDecide()) {
      return questions.stream().filter(this::keeps).toList();
    }
    questions.forEach(this::show);
    boolean canKeep = questions.stream().allMatch(each -> each.obstacle().isEmpty());
    var hint =
        (canKeep ? "--keep-data goes on with the data; " : "")
            + "--start-empty starts without it, and deletes nothing";
    if (!options.isDry()) {
      throw new UserError(
          Exit.NEEDS_CONFIRMATION, "data would be left behind; nothing was changed", hint);
    }
    context.warn("`skep up` would stop and ask: " + hint);
    return List.of();
  }

  private void show(DataQuestion question) {
    context.warn(SafeText.line(question.finding()));
    context.warn(
        "  "
            + SafeText.line(
                question.obstacle().isEmpty()
                    ? "keeping it: " + question.effect()
                    : "it cannot be kept: " + question.obstacle()));
  }

  private boolean keeps(DataQuestion question) {
    if (options.decision() == DataDecision.START_EMPTY) {
      context.warn("note: " + SafeText.line(question.finding()));
      return false;
    }
    show(question);
    boolean canKeep = question.obstacle().isEmpty();
    var answer =
        options.decision() == DataDecision.KEEP
            ? DataDecision.KEEP
            : context.answer(new Question.KeepData(question.finding(), canKeep));
    boolean keeps = answer == DataDecision.KEEP;
    if (answer == DataDecision.START_EMPTY || (keeps && canKeep)) {
      return keeps;
    }
    throw new UserError(
        Exit.NEEDS_CONFIRMATION,
        (keeps ? "the data cannot be kept" : "not confirmed") + "; nothing was changed",
        "");
  }
}
