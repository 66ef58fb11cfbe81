package skep.base.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The source tree in which the tests run.
public final class SourceTree {
  public static final Path ROOT =
      Stream.iterate(Path.of("").toAbsolutePath(), Path::getParent)
          .filter(directory -> Files.exists(directory.resolve("mvnw")))
          .findFirst()
          .orElseThrow();

  private SourceTree() {}

  /// The Java files of the main code of all modules.
  public static List<Path> mainSources() {
    return sources("src/main/java");
  }

  public static List<Path> testSources() {
    return sources("src/test/java");
  }

  /// Walking the whole checkout would meet files in `target`, which come and go while tests run.
  private static List<Path> sources(String directory) {
    var found = new ArrayList<Path>();
    try (var programs = Files.list(ROOT);
        var shared = Files.list(ROOT.resolve("modules"))) {
      var roots = Stream.concat(programs, shared).map(module -> module.resolve(directory));
      for (var root : roots.filter(Files::isDirectory).toList()) {
        try (var files = Files.walk(root)) {
          files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found.stream().sorted().toList();
  }
}
