package skep.tui.model;

import java.util.List;
import skep.tui.lists.RepairStep;
import skep.tui.model.DashUpdate.DashStep;

/// Which steps need the user's consent, and what the screen must have shown before.
public final class ConsentRules {
  private ConsentRules() {}

  /// What the next key would act on. Two screens ask the same if their questions are equal.
  ///
  /// @param kind of the open popup
  /// @param subject what the screen says will be changed
  public record Question(Class<? extends Popup> kind, List<?> subject, boolean isVisible) {}

  public static Question question(DashModel model) {
    var list = model.here().list();
    List<?> subject =
        switch (model.popup()) {
          case Popup.Confirm(var proposal, _) ->
              List.of(proposal, proposal.isUnexplained(model.fetched()));
          // The id and the lines tell two questions with the same words apart.
          case Popup.CommandWindow _ -> model.openRun().stream().toList();
          case Popup.Repair(_, var offered) -> offered.stream().map(RepairStep::command).toList();
          case Popup.None _ ->
              List.of(model.here().view(), model.here().about(), list.cursor(), list.marks());
          default -> List.of();
        };
    boolean isVisible = !model.isTooSmall() || model.popup() instanceof Popup.Leave;
    return new Question(model.popup().getClass(), subject, isVisible);
  }

  /// Whether the step that a key leads to changes something, or hands later keys to a program that
  /// can.
  public static boolean isNeeded(DashModel before, DashStep step) {
    var after = step.model();
    boolean isUnlocked = before.settings().isReadOnly() && !after.settings().isReadOnly();
    return isUnlocked || step.calls().stream().anyMatch(call -> isNeeded(before, call));
  }

  private static boolean isNeeded(DashModel model, DashCall call) {
    return switch (call) {
      case DashCall.Run(_, var line) -> !model.isReading(line);
      case DashCall.Answer _, DashCall.Lend _, DashCall.Save _ -> true;
      case DashCall.Streaming(var lines) ->
          lines.stream()
              .anyMatch(line -> !model.isReading(line) && !model.streams().containsKey(line));
      case DashCall.KillNode _, DashCall.ReviveNodes _ -> true;
      case DashCall.Quit _, DashCall.ToPrompt _ -> model.popup() instanceof Popup.Leave;
      default -> false;
    };
  }
}
