package skep.shell.data;

import static skep.shell.kit.Command.Option.flag;

import java.util.List;
import java.util.Locale;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command.Option;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.view.SafeText;

/// Decides between keeping data and starting empty: by a flag, or by a question.
public record DataChoice(CommandContext context, Arguments arguments) {
  public static final Option KEEP =
      flag("--keep-data", "", "After a rename, go on with the data that a path had");
  public static final Option EMPTY =
      flag("--start-empty", "", "After a rename, start with new volumes; the old ones stay");

  public DataChoice {
    if (arguments.isOn(KEEP.name()) && arguments.isOn(EMPTY.name())) {
      throw UserError.usage("--keep-data and --start-empty exclude each other", "use one of them");
    }
  }

  boolean isDry() {
    return arguments.isOn("--dry-run");
  }

  /// A restore fills the new volumes, so nothing starts empty.
  boolean isRestore() {
    return arguments.isOn("--restore");
  }

  /// Whether a flag has decided, or somebody can be asked.
  private boolean canDecide() {
    return arguments.isOn(KEEP.name())
        || arguments.isOn(EMPTY.name())
        || (context.console().keyboard().isAttended() && !isDry());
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
    if (!isDry()) {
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
    if (arguments.isOn(EMPTY.name())) {
      context.warn("note: " + SafeText.line(question.finding()));
      return false;
    }
    show(question);
    boolean canKeep = question.obstacle().isEmpty();
    var answer =
        arguments.isOn(KEEP.name())
            ? "keep"
            : context
                .console()
                .keyboard()
                .line(
                    canKeep
                        ? "Type \"keep\" to keep the data, or \"empty\" to start empty: "
                        : "Type \"empty\" to start empty: ")
                .strip()
                .toLowerCase(Locale.ROOT);
    if (answer.equals("empty") || (answer.equals("keep") && canKeep)) {
      return answer.equals("keep");
    }
    throw new UserError(
        Exit.NEEDS_CONFIRMATION,
        (answer.equals("keep") ? "the data cannot be kept" : "not confirmed")
            + "; nothing was changed",
        "");
  }
}
