package skep.shell.kit;

import java.util.List;
import java.util.Optional;
import skep.shell.kit.Command.Option;
import skep.view.SafeText;

/// Limits `ps` and `logs` to the directory's project when a person reads them. A daemon may run
/// these commands and cannot see the directory, so the [NameResolver] puts the scope into the
/// arguments.
public final class ProjectScope {
  public static final Option ALL =
      Option.flag("--all", "", "Leave nothing out, also on a terminal in a project's directory");

  /// No flag can have this name.
  private static final String KEY = "project scope";

  private ProjectScope() {}

  /// @param stack the project; empty if the command names its services itself
  public static Arguments limit(Arguments arguments, String stack) {
    return arguments.with(KEY, List.of(stack));
  }

  public static boolean isLimited(Arguments arguments) {
    return arguments.has(KEY);
  }

  /// The project that stands in for missing arguments.
  public static Optional<String> stack(Arguments arguments) {
    return Optional.of(arguments.text(KEY)).filter(name -> !name.isEmpty());
  }

  /// Prints a dim line that says what was left out, unless `parts` is empty.
  public static void noteLeftOut(Console console, List<String> parts) {
    if (!parts.isEmpty()) {
      var text = SafeText.line("left out: " + String.join(" and ", parts) + "; --all shows them");
      boolean isDim = Terminals.hasColours(console.environment());
      console.out().flush();
      Console.raw(console.err(), (isDim ? "\033[2m" + text + "\033[0m" : text) + "\n");
      console.err().flush();
    }
  }

  /// `2 ended tasks`; nothing for a count of 0.
  public static List<String> counted(long count, String noun, String rest) {
    return count == 0 ? List.of() : List.of(count + " " + noun + (count == 1 ? "" : "s") + rest);
  }
}
