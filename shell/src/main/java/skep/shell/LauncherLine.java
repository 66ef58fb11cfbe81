package skep.shell;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.shell.DaemonCommands.ElsewhereException;

/// A command line as the launcher sends it to a daemon: settings of the operator's terminal, an
/// empty entry, then the words. A NUL ends each entry, since no word can contain one.
///
/// @param program identity of the jar that the launcher would start
/// @param isFromAfar whether it comes over a connection of a context
/// @param isTerminal whether standard output is one
/// @param project of the operator's directory
/// @param environment variables that say how the terminal is to be written to, and whether a quorum
///   is required
/// @param words of the command
record LauncherLine(
    String program,
    boolean isFromAfar,
    boolean isTerminal,
    LauncherProject project,
    Map<String, String> environment,
    List<String> words) {
  private static final String PROGRAM = "program";
  private static final String CONTEXT = "context";
  private static final String PROJECT = "project";
  private static final String TERMINAL = "terminal";

  /// Names of zones in the tz database. The other forms of `TZ` mean one thing to Java and another
  /// to the C library.
  private static final Pattern REGION = Pattern.compile("UTC|[A-Za-z]+(/[A-Za-z0-9_+-]+)+");

  /// @throws ElsewhereException when it has another form
  static LauncherLine parse(String body) {
    var entries = List.of(body.split("\0", -1));
    int gap = entries.indexOf("");
    if (gap < 0 || gap + 2 >= entries.size() || !entries.getLast().isEmpty()) {
      throw new ElsewhereException("a command line has another form");
    }
    var environment = new TreeMap<String, String>();
    for (var setting : entries.subList(0, gap)) {
      int equals = setting.indexOf('=');
      environment.put(
          setting.substring(0, Math.max(0, equals)), setting.substring(Math.max(0, equals + 1)));
    }
    var program = environment.remove(PROGRAM);
    boolean isFromAfar = environment.remove(CONTEXT) != null;
    boolean isTerminal = environment.remove(TERMINAL) != null;
    var project = environment.remove(PROJECT);
    if (isTerminal) {
      // else its size would be asked of the daemon's own terminal
      environment.putIfAbsent("COLUMNS", "0");
    }
    return new LauncherLine(
        program == null ? "" : program,
        isFromAfar,
        isTerminal,
        new LauncherProject(project == null ? "" : project),
        environment,
        entries.subList(gap + 1, entries.size() - 1));
  }

  /// The operator's time zone.
  ///
  /// @throws ElsewhereException when only a process of the operator's knows it
  ZoneId zone() {
    var named = environment.getOrDefault("TZ", "");
    if (named.isEmpty() && !environment.containsKey("TZ")) {
      return ZoneId.systemDefault();
    }
    try {
      if (REGION.matcher(named).matches()) {
        return ZoneId.of(named);
      }
    } catch (DateTimeException _) {
      // no such region
    }
    throw new ElsewhereException("TZ has no name of a region");
  }
}
