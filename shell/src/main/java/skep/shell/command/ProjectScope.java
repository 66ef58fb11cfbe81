package skep.shell.command;

import java.util.List;
import java.util.Optional;
import skep.health.SafeText;
import skep.shell.command.Command.Option;
import skep.shell.terminal.Console;
import skep.shell.terminal.Terminals;

/// Limits `ps` and `logs` to the directory's project when a person reads them, and any command that
/// takes services to the project of `-p`. A daemon may run these commands and cannot see the
/// directory, so the [NameResolver] puts the scope into the arguments.
public final class ProjectScope {
  public static final Option ALL =
      Option.flag("--all", "-a", "Leave nothing out, also on a terminal in a project's directory")
          .situational();

  /// `-p` for a command that takes services. The [NameResolver] applies it.
  public static final Option NAME =
      Option.value(
          "--project-name", "-p", "string", "Use only this project, in place of the directory's");

  /// No flag can have this name.
  private static final String KEY = "project scope";

  private ProjectScope() {}

  /// The command with [#NAME], if it takes services and has no such flag of its own.
  public static Command offered(Command command) {
    var usage = command.positionals().usage();
    return usage.contains("SERVICE") || usage.contains("JOB")
        ? command.with(Command.withOption(command.options(), NAME), command.handler())
        : command;
  }

  /// @param stack the project; empty if the command names its services itself
  public static Arguments limit(Arguments arguments, String stack) {
    return arguments.with(KEY, List.of(stack));
  }

  public static boolean isLimited(Arguments arguments) {
    return arguments.has(KEY);
  }

  /// The project that stands in for missing arguments.
  public static Optional<String> stack(Arguments arguments) {
    boolean isNamed = arguments.has(NAME.name()) && arguments.positionals().isEmpty();
    return Optional.of(arguments.text(isNamed ? NAME.name() : KEY)).filter(name -> !name.isEmpty());
  }

  /// Prints a dim line that says what was left out, unless the user has chosen the scope.
  public static void noteLeftOut(Console console, Arguments arguments, List<String> parts) {
    if (isLimited(arguments) && !parts.isEmpty()) {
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

  /// Whether `-p` is absent, or names this project.
  public static boolean admits(Arguments arguments, String stack) {
    return !arguments.has(NAME.name()) || arguments.text(NAME.name()).equals(stack);
  }
}
