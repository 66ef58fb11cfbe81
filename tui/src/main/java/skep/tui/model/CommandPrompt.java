package skep.tui.model;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.tui.keys.Key;
import skep.tui.model.DashUpdate.DashStep;

/// `:`: views by their names, and every command of the shell.
final class CommandPrompt {
  private CommandPrompt() {}

  static DashStep pressed(DashModel model, Popup.Command prompt, Key key) {
    return switch (key.name()) {
      case "Enter" -> submitted(model, prompt.line().text().strip());
      case "Esc" -> DashStep.of(model.withPopup(Popup.NONE));
      case "Up", "Ctrl-P" ->
          DashStep.of(model.withPopup(recalled(model, prompt, prompt.recalled() + 1)));
      case "Down", "Ctrl-N" ->
          DashStep.of(model.withPopup(recalled(model, prompt, prompt.recalled() - 1)));
      case "Tab" -> tab(model, 1);
      case "Shift-Tab" -> tab(model, -1);
      default -> edited(model, prompt, key);
    };
  }

  /// The open field, if it completes.
  ///
  /// @param before what stands before its text in a command line
  /// @param changed gives the popup with another text in the field
  private record Field(
      String before, Popup.Command prompt, Function<Popup.Command, Popup> changed) {
    static Optional<Field> of(DashModel model) {
      return switch (model.popup()) {
        case Popup.Command prompt -> Optional.of(new Field("", prompt, it -> it));
        case Popup.Ask ask ->
            ask.asked()
                .completion()
                .map(it ->
                    it.replace("{}", Menus.selection(model, ask.targets()).names().getFirst()))
                .map(before -> new Field(before, ask.field(), ask::with));
        default -> Optional.empty();
      };
    }

    String line() {
      return before + head(prompt);
    }
  }

  /// What can follow has been found out, for a line that may have changed since.
  static DashModel completed(DashModel model, String line, List<Popup.Candidate> candidates) {
    return Field.of(model)
        .filter(field -> field.line().equals(line))
        .map(field -> model.withPopup(field.changed().apply(completed(field.prompt(), candidates))))
        .orElse(model);
  }

  private static Popup.Command completed(Popup.Command prompt, List<Popup.Candidate> candidates) {
    var common = common(candidates);
    var word = word(head(prompt));
    if (candidates.size() == 1) {
      var whole = replaced(prompt.line(), word, common.matches(".*[=/]") ? common : common + " ");
      return new Popup.Command(whole, List.of(), -1, prompt.recalled());
    }
    var line =
        common.length() > word.length() ? replaced(prompt.line(), word, common) : prompt.line();
    return new Popup.Command(line, candidates, -1, prompt.recalled());
  }

  private static DashStep edited(DashModel model, Popup.Command prompt, Key key) {
    if (key.equals(Key.BACKSPACE) && prompt.line().text().isEmpty()) {
      return DashStep.of(model.withPopup(Popup.NONE));
    }
    return DashStep.of(
        model.withPopup(new Popup.Command(prompt.line().typed(key), List.of(), -1, -1)));
  }

  static DashStep tab(DashModel model, int step) {
    var field = Field.of(model);
    if (field.isEmpty()) {
      return DashStep.of(model);
    }
    var prompt = field.get().prompt();
    if (prompt.candidates().isEmpty()) {
      return DashStep.of(model, new DashCall.Complete(field.get().line()));
    }
    int next = Math.floorMod(prompt.chosen() + step, prompt.candidates().size());
    var line = replaced(prompt.line(), word(head(prompt)), prompt.candidates().get(next).text());
    var chosen = new Popup.Command(line, prompt.candidates(), next, prompt.recalled());
    return DashStep.of(model.withPopup(field.get().changed().apply(chosen)));
  }

  private static Popup recalled(DashModel model, Popup.Command prompt, int index) {
    int count = model.history().size();
    if (index < 0) {
      return Popup.Command.of("");
    }
    if (index >= count) {
      return prompt;
    }
    return new Popup.Command(
        EditLine.of(model.history().get(count - 1 - index)), List.of(), -1, index);
  }

  private static DashStep submitted(DashModel model, String typed) {
    var closed = model.withPopup(Popup.NONE);
    var line = model.lines().expanded(withoutOwnName(typed));
    if (line.isEmpty()) {
      return DashStep.of(closed);
    }
    if (line.equals("q") || line.equals("quit") || line.equals("exit")) {
      return PopupKeys.quit(closed, new DashCall.Quit());
    }
    var view = View.named(line);
    if (view.isPresent()) {
      return DashStep.of(closed.withTrail(closed.trail().to(view.get())));
    }
    if (model.time().isPast()) {
      // Even a command that only reads would answer for the present.
      return TimeKeys.refused(closed);
    }
    return CommandRuns.run(closed, List.of(line));
  }

  /// People paste `skep node ls`, and press the colon twice.
  private static String withoutOwnName(String typed) {
    var line = typed.replaceFirst("^[:\\s]+", "");
    for (var name : List.of("skep ", "docker ")) {
      if (line.startsWith(name)) {
        return line.substring(name.length()).strip();
      }
    }
    return line;
  }

  private static String head(Popup.Command prompt) {
    return prompt.line().text().substring(0, prompt.line().cursor());
  }

  private static String word(String head) {
    return head.substring(head.lastIndexOf(' ') + 1);
  }

  private static EditLine replaced(EditLine line, String word, String by) {
    var head = line.text().substring(0, line.cursor() - word.length());
    var tail = line.text().substring(line.cursor());
    return new EditLine(head + by + tail, head.length() + by.length());
  }

  private static String common(List<Popup.Candidate> candidates) {
    Optional<String> common =
        candidates.stream()
            .map(Popup.Candidate::text)
            .reduce((one, other) -> {
              int length = 0;
              while (length < Math.min(one.length(), other.length())
                  && one.charAt(length) == other.charAt(length)) {
                length++;
              }
              return one.substring(0, length);
            });
    return common.orElse("");
  }
}
