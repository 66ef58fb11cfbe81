package skep.shell;

import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import skep.base.ProcessDirectory;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.common.WorkingDirectory;

/// The builtin `cd`. As in a POSIX shell, `$PWD` keeps the names of links, and `..` leaves a link.
final class ChangeDirectory {
  private static final String PREVIOUS = "OLDPWD";

  private ChangeDirectory() {}

  /// Changes the directory of this process.
  ///
  /// @return the environment of commands from now on
  static Map<String, String> run(List<String> words, Map<String, String> environment) {
    if (words.size() > 1) {
      throw UserError.usage("cd takes one directory", "quote a name that has spaces");
    }
    var word = words.isEmpty() ? "~" : words.getFirst();
    var here =
        environment.getOrDefault(
            WorkingDirectory.VARIABLE, WorkingDirectory.of(environment).toString());
    var home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    var wanted =
        word.equals("-")
            ? environment.getOrDefault(PREVIOUS, here)
            : word.equals("~") || word.startsWith("~/") ? home + word.substring(1) : word;
    try {
      var target = Path.of(here).resolve(wanted).normalize();
      ProcessDirectory.change(target);
      var changed = new TreeMap<>(environment);
      changed.put(WorkingDirectory.VARIABLE, target.toString());
      changed.put(PREVIOUS, here);
      return changed;
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot enter %s: %s".formatted(wanted, FileTrouble.reason(e)), "");
    } catch (InvalidPathException _) {
      throw UserError.invalidPath(wanted);
    }
  }
}
