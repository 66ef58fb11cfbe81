package skep.tui.resources;

import java.util.Optional;
import java.util.function.Function;

/// The field that an action opens before its question. The action checks the text while it makes
/// its proposal, and throws an [IllegalArgumentException] with the cause and the fix.
///
/// @param completion the start of a command line after which the shell's completion fits the field;
///   `{}` stands for the target's name
/// @param preset the text with which the field opens
public record MenuField(
    String question, Optional<String> completion, Function<Selection, String> preset) {

  static MenuField of(String question) {
    return new MenuField(question, Optional.empty(), _ -> "");
  }

  /// Rejects the typed text unless it is valid.
  static void require(boolean isValid, String complaint) {
    if (!isValid) {
      throw new IllegalArgumentException(complaint);
    }
  }

  MenuField completedAfter(String line) {
    return new MenuField(question, Optional.of(line), preset);
  }

  MenuField startingWith(Function<Selection, String> text) {
    return new MenuField(question, completion, text);
  }
}
