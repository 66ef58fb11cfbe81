package skep.tui.model;

import java.util.List;
import skep.tui.lists.Ref;
import skep.tui.lists.RepairStep;
import skep.tui.resources.MenuAction;
import skep.tui.resources.MenuField;
import skep.tui.resources.ProposedAction;

/// Window over the view, which gets the keys.
public sealed interface Popup {
  Popup NONE = new None();

  record None() implements Popup {}

  /// @param first topmost line shown
  record Help(int first) implements Popup {}

  /// `:`
  ///
  /// @param candidates what could follow, once asked for
  /// @param chosen index of the one put in; -1: none
  /// @param recalled index in the history, counted from the newest; -1: none
  record Command(EditLine line, List<Candidate> candidates, int chosen, int recalled)
      implements Popup {
    public Command {
      candidates = List.copyOf(candidates);
    }

    static Command of(String text) {
      return new Command(EditLine.of(text), List.of(), -1, -1);
    }
  }

  /// `/`
  ///
  /// @param complaint what is wrong with it; empty: nothing
  record FilterPrompt(EditLine line, String complaint) implements Popup {}

  /// What all logs are to be searched for.
  ///
  /// @param complaint what is wrong with it; empty: nothing
  record SearchPrompt(EditLine line, String complaint) implements Popup {}

  /// The filter of a log, or the time to go to.
  ///
  /// @param complaint what is wrong with it; empty: nothing
  record LogPrompt(boolean isTime, EditLine line, String complaint) implements Popup {}

  /// Menu of actions.
  record Menu(String title, List<Item> items, int index) implements Popup {
    public Menu {
      items = List.copyOf(items);
    }

    /// @param refusal why it cannot be done now; empty: it can
    public record Item(MenuAction action, List<Ref> targets, String refusal) {}
  }

  /// Something has to be typed before it is clear what is to be done.
  ///
  /// @param field the answer, with its completions
  record Ask(MenuAction action, List<Ref> targets, Command field, String complaint)
      implements Popup {
    public Ask {
      targets = List.copyOf(targets);
    }

    public MenuField asked() {
      return action.field().orElseThrow();
    }

    Ask with(Command changed) {
      return new Ask(action, targets, changed, "");
    }
  }

  record SortMenu(List<String> columns, int index) implements Popup {
    public SortMenu {
      columns = List.copyOf(columns);
    }
  }

  /// Continues only after confirmation: by `y`, or by typing the name.
  record Confirm(ProposedAction proposal, EditLine line) implements Popup {}

  /// What can be done about the problems of an object.
  ///
  /// @param offered every step that the window has shown, in the order of their digits
  record Repair(Ref about, List<RepairStep> offered) implements Popup {}

  /// The [Transcript] of a command.
  ///
  /// @param line the answer to its question
  /// @param back number of lines by which it is scrolled up
  record CommandWindow(int id, EditLine line, int back) implements Popup {
    static CommandWindow of(int id) {
      return new CommandWindow(id, EditLine.EMPTY, 0);
    }
  }

  /// The question before the dashboard is left.
  ///
  /// @param departure the call to make if the user confirms
  record Leave(DashCall departure) implements Popup {}

  /// The question before read-only mode ends.
  record Unlock() implements Popup {}

  /// Completion of what was typed.
  ///
  /// @param text the whole word
  /// @param about a few words; empty: none
  record Candidate(String text, String about) {}
}
