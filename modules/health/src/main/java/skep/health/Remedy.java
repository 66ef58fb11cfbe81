package skep.health;

import java.util.Optional;
import skep.health.ProblemStep.StepKind;

/// One way to fix a [Problem]. Every interface shows the same text and the same command.
///
/// @param action what to do, as an imperative in lower case; empty if the command needs no
///   explanation
/// @param command a command line that begins with "skep". With [Consent#BY_HAND] it may also be
///   empty or an instruction in prose, and with [Consent#PLACEHOLDER] it ends with a word in
///   capitals
/// @param loss what the remedy loses, in sentences; empty if it loses nothing
/// @param note what else is worth knowing, in sentences; may be empty
/// @param step what the remedy acts on, if skep knows that
public record Remedy(
    String action,
    String command,
    Consent consent,
    String loss,
    String note,
    Rank rank,
    Optional<ProblemStep> step) {

  /// How the user agrees to a remedy before anything changes.
  public enum Consent {
    /// The command asks its own question, or changes nothing.
    ASKS,
    /// The command may not ask, so an interface that runs it asks for confirmation.
    CONFIRM,
    /// An interface that runs the command asks for the name of the problem's object.
    TYPE_NAME,
    /// The user replaces the placeholder at the end of the command.
    PLACEHOLDER,
    /// An interface that runs the command first shows what the rollback changes.
    ROLL_BACK,
    /// No interface runs the remedy. The user types the command or follows the instruction.
    BY_HAND
  }

  /// Where a remedy appears. An interface with little room shows only the [Advice#summary].
  public enum Rank {
    /// The summary gives the command of the first such remedy as the one to type next.
    NEXT,
    /// The summary mentions the remedy.
    MENTIONED,
    /// Only [Advice#lines] shows the remedy.
    LISTED
  }

  /// Returns a listed remedy that loses nothing.
  public static Remedy of(ProblemStep step, String action, String command, Consent consent) {
    return new Remedy(action, command, consent, "", "", Rank.LISTED, Optional.of(step));
  }

  /// Returns a remedy that the user carries out next.
  public static Remedy byHand(String action, String command) {
    return new Remedy(action, command, Consent.BY_HAND, "", "", Rank.NEXT, Optional.empty());
  }

  public Remedy withLoss(String text) {
    return new Remedy(action, command, consent, text, note, rank, step);
  }

  public Remedy withNote(String text) {
    return new Remedy(action, command, consent, loss, text, rank, step);
  }

  public Remedy withRank(Rank other) {
    return new Remedy(action, command, consent, loss, note, other, step);
  }

  /// Returns the target of the remedy's step, if the step is of this kind.
  public Optional<String> target(StepKind kind) {
    return step.filter(it -> it.kind() == kind).map(ProblemStep::target);
  }

  /// Returns the action with its command, and the loss, in sentences.
  public String text() {
    if (action.isEmpty()) {
      return command;
    }
    return sentences(command.isEmpty() ? action : "%s: `%s`".formatted(action, command));
  }

  /// Returns `opening` as a sentence, followed by the loss.
  String sentences(String opening) {
    return (Character.toUpperCase(opening.charAt(0)) + opening.substring(1) + ". " + loss).strip();
  }
}
