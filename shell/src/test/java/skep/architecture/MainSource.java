package skep.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import skep.base.testing.SourceTree;

/// A Java file in the main code of a module.
///
/// @param module the name of the module's directory
/// @param name the file's name without `.java`
public record MainSource(String module, String packageName, String name, String text) {
  static final List<MainSource> ALL =
      SourceTree.mainSources().stream().map(MainSource::read).toList();

  /// The files that have one of the texts. This is far cheaper than a regular expression.
  public static Stream<MainSource> containing(String... texts) {
    return ALL.stream().filter(source -> Stream.of(texts).anyMatch(source.text::contains));
  }

  private static MainSource read(Path file) {
    var parts = SourceTree.ROOT.relativize(file).toString().split("/src/main/java/");
    var path = parts[1];
    int slash = path.lastIndexOf('/');
    try {
      return new MainSource(
          parts[0].replace("modules/", ""),
          path.substring(0, Math.max(0, slash)).replace('/', '.'),
          path.substring(slash + 1, path.length() - ".java".length()),
          Files.readString(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
