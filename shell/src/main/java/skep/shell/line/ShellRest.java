package skep.shell.line;

import java.util.Optional;
import java.util.regex.Pattern;

/// Finds operators in the part of a line that goes to `/bin/sh`. It follows only simple commands,
/// and finds nothing behind a loop, a group or a nested substitution.
final class ShellRest {
  private static final String ESCAPE_OR_SUBSTITUTION =
      "\\\\.|\\$\\([^()]*\\)|\\$\\{[^{}]*}|`[^`]*`";
  private static final String QUOTED =
      "'[^']*'|\"(?:" + ESCAPE_OR_SUBSTITUTION + "|(?!\\$[({])[^\"`])*+\"";
  private static final String PLAIN = "[<>]&|>\\||(?<![\\s|&])#|(?!\\$\\{)[^|&;()<#'\"`]";
  private static final String COMMAND = String.join("|", ESCAPE_OR_SUBSTITUTION, QUOTED, PLAIN);
  private static final String NO_COMPOUND =
      "(?![\\s\\\\]*(?:if|for|while|until|case|\\{|\\[\\[)\\s)";
  private static final String PIPELINE = COMMAND + "|<|\\|(?!\\|)" + NO_COMPOUND;

  private ShellRest() {}

  /// The index of a `<` that belongs to the command of skep.
  static Optional<Integer> input(String rest) {
    return find(rest, COMMAND, "<");
  }

  /// The index of the `&&` or `||` that ends the first pipeline.
  static Optional<Integer> condition(String rest) {
    return find(rest, PIPELINE, "&&|\\|\\|");
  }

  /// Whether a failure of the first pipeline leads to a `||`.
  static boolean handlesFailure(String rest) {
    return find(rest, PIPELINE + "|&&" + NO_COMPOUND, "\\|\\|").isPresent();
  }

  private static Optional<Integer> find(String rest, String skipped, String operator) {
    var matcher = Pattern.compile("(?s)(?:%s)*+(?=%s)".formatted(skipped, operator)).matcher(rest);
    return matcher.lookingAt() ? Optional.of(matcher.end()) : Optional.empty();
  }
}
