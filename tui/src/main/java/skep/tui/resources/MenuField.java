package skep.tui.resources;

import java.util.Optional;
import java.util.function.Function;

/// The field that an action opens before its question.
///
/// @param complaint says what is wrong with the typed text, or returns an empty text
/// @param completion the start of a command line after which the shell's completion fits the field;
///   `{}` stands for the target's name
/// @param preset the text with which the field opens
public record MenuField(
    String question,
    Function<Selection, String> complaint,
    Optional<String> completion,
    Function<Selection, String> preset) {
  static MenuField of(String question, String pattern, String complaint) {
    return new MenuField(
        question, it -> it.typed().matches(pattern) ? "" : complaint, Optional.empty(), _ -> "");
  }

  MenuField completedAfter(String line) {
    return new MenuField(question, complaint, Optional.of(line), preset);
  }

  MenuField startingWith(Function<Selection, String> text) {
    return new MenuField(question, complaint, completion, text);
  }
}
