package skep.tui.lists;

import java.util.Optional;

/// One thing that can be done about a problem.
///
/// @param effect what it does, above all what it loses
/// @param command without the leading `skep`; with [Start#PROMPT], its beginning
/// @param service the service or project that it changes; empty if it changes something else
public record RepairStep(
    String title, String effect, String command, Start start, Optional<Ref> service) {

  /// What the user must do before anything changes.
  public enum Start {
    /// Answer the command's own question.
    ASKS,
    /// Press `y`.
    CONFIRM,
    /// Type the name of the problem's object.
    TYPE_NAME,
    /// Complete the command line.
    PROMPT,
    /// Press `y` in the dialog that shows what a rollback changes.
    ROLL_BACK
  }

  RepairStep(String title, String effect, String command, Start start) {
    this(title, effect, command, start, Optional.empty());
  }

  RepairStep of(Ref changed) {
    return new RepairStep(title, effect, command, start, Optional.of(changed));
  }
}
