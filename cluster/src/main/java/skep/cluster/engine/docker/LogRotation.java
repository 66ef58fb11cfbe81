package skep.cluster.engine.docker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.model.TaskSpec.LogDriver;
import skep.text.JsonText;

/// The rotation that tasks' logs get where neither the service nor the Engine configures logging.
/// The Engine's API does not tell its log options, so they are read from its command line and its
/// configuration file.
final class LogRotation {
  static final LogDriver DEFAULT =
      new LogDriver("json-file", new TreeMap<>(Map.of("max-size", "10m", "max-file", "5")));

  private static final String CONFIG_FLAG = "--config-file";

  private LogRotation() {}

  /// Empty if the Engine has settings of its own, or may have.
  ///
  /// @param root where this process sees the Engine's host
  /// @param driver the Engine's default
  static Optional<LogDriver> of(Path root, String driver) {
    try {
      return driver.equals(DEFAULT.name()) && !hasOptions(root)
          ? Optional.of(DEFAULT)
          : Optional.empty();
    } catch (IOException | IllegalArgumentException unreadable) {
      return Optional.empty();
    }
  }

  private static boolean hasOptions(Path root) throws IOException {
    var pid = read(root, "/run/docker.pid").strip();
    var commandLine = pid.matches("[0-9]+") ? read(root, "/proc/" + pid + "/cmdline") : "";
    var words = List.of(commandLine.replace(CONFIG_FLAG + "=", CONFIG_FLAG + "\0").split("\0", -1));
    int flag = words.indexOf(CONFIG_FLAG);
    var config =
        read(
            root,
            flag >= 0 && flag + 1 < words.size() ? words.get(flag + 1) : "/etc/docker/daemon.json");
    return words.stream().anyMatch(word -> word.startsWith("--log-opt"))
        || (!config.isBlank() && JsonText.read(config).get("log-opts").isTrue());
  }

  private static String read(Path root, String file) throws IOException {
    try {
      return Files.readString(Path.of(root.toString(), file));
    } catch (NoSuchFileException absent) {
      return "";
    }
  }
}
