package skep.common;

import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;

/// Marks the environment of a command that runs while the dashboard has the terminal. Neither that
/// command nor a program that it starts may use the standard streams of the process.
public final class TakenTerminal {
  private static final String VARIABLE = "_SKEP_IN_DASHBOARD";

  private TakenTerminal() {}

  public static Map<String, String> mark(Map<String, String> environment) {
    var marked = new TreeMap<>(environment);
    marked.put(VARIABLE, "1");
    // GnuPG would draw its question for a passphrase on the terminal that this variable names.
    marked.computeIfPresent("GPG_TTY", (_, _) -> "/dev/null");
    return marked;
  }

  public static boolean isTaken(Map<String, String> environment) {
    return environment.containsKey(VARIABLE);
  }

  /// The standard input, for a file named `-`.
  ///
  /// @throws UserError if reading it would take the dashboard's keys
  public static InputStream stdin(Map<String, String> environment) {
    if (isTaken(environment)) {
      throw UserError.usage(
          "a command cannot read standard input in the dashboard", "name a file in place of -");
    }
    return System.in;
  }
}
