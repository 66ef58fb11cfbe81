package skep.core.requests;

import java.util.List;
import java.util.regex.Pattern;
import skep.core.requests.ControlException.Kind;
import skep.model.Limits;

/// Checks the arguments of a client's restic command. The command may do anything to the
/// repository, but must not use another repository, print a credential or write a file on the node.
final class ResticArguments {
  private static final List<String> COMMANDS =
      List.of(
          "check diff dump find forget help key list ls migrate prune rebuild-index recover repair rewrite snapshots stats tag unlock version"
              .split(" "));

  /// Short flags can be joined, as in `-qr`. From restic 0.17, `dump -t` writes a file.
  private static final Pattern REFUSED =
      Pattern.compile(
          "(?s)--(repo|repository-file|password-\\w+|option|target|cache-dir)(=.*)?|-[a-zA-Z]*[rpot].*");

  private ResticArguments() {}

  /// Returns the first argument if it is an allowed command, and an empty text otherwise.
  static String command(List<String> arguments) {
    return arguments.stream().limit(1).filter(COMMANDS::contains).findFirst().orElse("");
  }

  /// @throws ControlException if the arguments are refused
  static List<String> checked(List<String> arguments) {
    if (command(arguments).isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "the first argument must be one of these restic commands: "
              + String.join(", ", COMMANDS));
    }
    if (String.join(" ", arguments).length() > Limits.TEXT_BYTES_MAX
        || arguments.stream().anyMatch(it -> it.contains("\0"))) {
      throw new ControlException(
          Kind.INVALID,
          "restic's arguments must be text of at most %d characters"
              .formatted(Limits.TEXT_BYTES_MAX));
    }
    for (var argument : arguments) {
      if (REFUSED.matcher(argument).matches()) {
        throw new ControlException(
            Kind.INVALID,
            "skep sets restic's repository, credentials, cache and output, so it refuses "
                + Limits.shortened(argument.replaceFirst("(?s)=.*", "")),
            argument.matches("(?s)-[^-rpot].+")
                ? "skep reads each letter as a flag; give a value as a separate argument, as in -H prod"
                : "");
      }
    }
    return arguments;
  }
}
