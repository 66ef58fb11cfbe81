package skep.tui.resources;

import java.util.List;
import java.util.Optional;
import skep.health.Remedy.Consent;
import skep.tui.lists.Fetched;
import skep.tui.lists.Fetched.Request;
import skep.tui.lists.RepairStep;

/// A change that the user has yet to confirm.
///
/// @param title verb and object: `drain node4`
/// @param effects what it does, computed from what is known, one sentence each
/// @param commands the one-shot commands that do it, in order
/// @param name the name that the user must type to confirm, or empty if `y` is enough
/// @param preview a rehearsal or a dry run, whose result is shown with the effects
/// @param isWatched whether the commands run in a window that shows their output
public record ProposedAction(
    String title,
    List<String> effects,
    List<String> commands,
    String name,
    Optional<Request> preview,
    boolean isWatched)
    implements NextStep {
  public ProposedAction {
    effects = List.copyOf(effects);
    commands = List.copyOf(commands);
  }

  public ProposedAction(String title, List<String> effects, List<String> commands, String name) {
    this(title, effects, commands, name, Optional.empty(), false);
  }

  /// Proposes commands for which a `y` is enough.
  public static ProposedAction plain(String title, List<String> effects, List<String> commands) {
    return new ProposedAction(title, effects, commands, "");
  }

  /// Proposes a step of a repair.
  ///
  /// @param name what the user types if the step needs a name as its consent
  public static ProposedAction of(RepairStep step, String name) {
    var effects = step.effect().isEmpty() ? List.<String>of() : List.of(step.effect());
    var typed = step.consent() == Consent.TYPE_NAME ? name : "";
    return new ProposedAction(step.title(), effects, List.of(step.command()), typed);
  }

  /// Whether only a dry run says what it changes, and that has not arrived.
  public boolean isUnexplained(Fetched fetched) {
    return effects.isEmpty()
        && preview.filter(it -> fetched.to(it).request().isEmpty()).isPresent();
  }

  ProposedAction previewing(Request request) {
    return new ProposedAction(title, effects, commands, name, Optional.of(request), isWatched);
  }

  public ProposedAction watched() {
    return new ProposedAction(title, effects, commands, name, preview, true);
  }

  public boolean isSevere() {
    return !name.isEmpty();
  }
}
