package skep.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A Java file in the main code of a module.
///
/// @param module the name of the module's directory
/// @param name the file's name without `.java`
public record MainSource(String module, String packageName, String name, String text) {
  static final List<MainSource> ALL = read();

  /// The files that have one of the texts. This is far cheaper than a regular expression.
  public static Stream<MainSource> containing(String... texts) {
    return ALL.stream().filter(source -> Stream.of(texts).anyMatch(source.text::contains));
  }

  private static List<MainSource> read() {
    var found = new ArrayList<MainSource>();
    // Walking the whole checkout would meet files in `target`, which come and go while tests run.
    try (var modules = Files.list(Path.of(".."))) {
      for (var module : modules.filter(each -> Files.isDirectory(root(each))).toList()) {
        try (var files = Files.walk(root(module))) {
          for (var file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
            found.add(read(module, file));
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }

  private static MainSource read(Path module, Path file) throws IOException {
    var path = root(module).relativize(file).toString();
    int slash = path.lastIndexOf('/');
    return new MainSource(
        module.getFileName().toString(),
        path.substring(0, Math.max(0, slash)).replace('/', '.'),
        path.substring(slash + 1, path.length() - ".java".length()),
        Files.readString(file));
  }

  private static Path root(Path module) {
    return module.resolve("src/main/java");
  }
}
