package skep.shell.terminal;

import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;

/// Display of output that may be longer than the screen.
@FunctionalInterface
public interface Pager {
  /// The variables that name the program, the first one that is set. `cat` or nothing: none.
  String SETTING = "SKEP_PAGER";

  String COMMON_SETTING = "PAGER";

  /// Shows output as it comes.
  Pager NONE = (console, command) -> command.applyAsInt(console);

  /// Runs a command that prints and ends by itself.
  ///
  /// @param command prints to the console that it gets, and returns its exit code
  int run(Console console, ToIntFunction<Console> command);

  /// The program that the user has chosen; empty: none in particular.
  static Optional<String> chosen(Map<String, String> environment) {
    return Optional.ofNullable(environment.get(SETTING))
        .or(() -> Optional.ofNullable(environment.get(COMMON_SETTING)))
        .map(String::strip);
  }

  /// Whether long output is to be shown page by page.
  static boolean isWanted(Map<String, String> environment) {
    var terminal = environment.getOrDefault("TERM", "");
    return !terminal.isEmpty()
        && !terminal.equals("dumb")
        && chosen(environment).filter(name -> name.isEmpty() || name.equals("cat")).isEmpty();
  }
}
