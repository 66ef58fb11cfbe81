package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The README's code blocks, for tests that run them.
final class Readme {
  private Readme() {}

  /// The lines of the first block in `language` under a heading.
  static List<String> block(String heading, String language) throws IOException {
    var lines =
        Files.readAllLines(Path.of("../README.md")).stream()
            .dropWhile(line -> !line.equals(heading))
            .dropWhile(line -> !line.equals("```" + language))
            .skip(1)
            .takeWhile(line -> !line.equals("```"))
            .toList();
    assertThat(lines).as("%s under %s", language, heading).isNotEmpty();
    return lines;
  }
}
