package skep.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A released version of skep, as listed in `lab/releases.txt`.
record Release(int level) {
  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);

  /// Oldest first.
  static List<Release> all() {
    try {
      return Files.readAllLines(Path.of("releases.txt")).stream()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(line -> new Release(Integer.parseInt(line.split(" ")[0])))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Release last() {
    return all().getLast();
  }

  /// The newest release that cannot share a swarm with this build.
  static Release beforeLast() {
    return all().reversed().get(1);
  }

  /// Its number, such as `0.10.0`. All releases below level 44 call themselves 0.1.0.
  String version() {
    return Skep.versionOf(jar());
  }

  /// Its jar, which the first call on a machine builds from git's history.
  Path jar() {
    return Path.of(Result.of(BUILD_TIMEOUT, List.of("./old-jar", Integer.toString(level))).ok());
  }
}
