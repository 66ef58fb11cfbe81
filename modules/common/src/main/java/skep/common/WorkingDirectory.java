package skep.common;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import skep.base.ProcessDirectory;
import skep.protocol.tree.Utf8Paths;

/// The directory of a command. It is `$PWD` of the console's environment, because the JVM keeps the
/// directory in which it started, also after `cd` at the prompt.
public final class WorkingDirectory {
  public static final String VARIABLE = "PWD";

  private WorkingDirectory() {}

  /// Absolute, and without links.
  public static Path of(Map<String, String> environment) {
    var shown = environment.getOrDefault(VARIABLE, "");
    try {
      return shown.startsWith("/") ? Path.of(shown).toRealPath() : ofProcess();
    } catch (IOException | InvalidPathException _) {
      return ofProcess();
    }
  }

  /// The path without the link by which the shell has entered the working directory, if it begins
  /// with that, as `${PWD}/conf` does.
  public static Path withoutLink(Path path, Map<String, String> environment) {
    var text = environment.getOrDefault(VARIABLE, "");
    if (!text.startsWith("/")) {
      return path;
    }
    var shown = Utf8Paths.of(text).normalize();
    return path.startsWith(shown) && Files.isDirectory(shown)
        ? of(environment).resolve(shown.relativize(path))
        : path;
  }

  /// The environment of this process, without a `$PWD` that its parent has left outdated.
  public static Map<String, String> verified(Map<String, String> environment) {
    var shown = environment.get(VARIABLE);
    try {
      if (shown == null || Files.isSameFile(Path.of(shown), Path.of("."))) {
        return environment;
      }
    } catch (IOException | InvalidPathException _) {
      // outdated
    }
    var corrected = new TreeMap<>(environment);
    corrected.put(VARIABLE, ofProcess().toString());
    return corrected;
  }

  /// Whether the path is in the directory of this process, and the locale cannot name that. The JVM
  /// has then replaced characters of the name, and finds no file there.
  public static boolean isUnnameable(Path path) {
    try {
      var _ = Path.of(System.getProperty("user.dir", ""));
      return false;
    } catch (InvalidPathException _) {
      return path.startsWith(ofProcess()) && !Files.exists(ofProcess());
    }
  }

  private static Path ofProcess() {
    return ProcessDirectory.absolute(Path.of(""));
  }
}
