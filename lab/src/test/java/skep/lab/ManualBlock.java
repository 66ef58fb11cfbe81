package skep.lab;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// A fenced code block of the manual.
///
/// @param text its lines, each with its line break
record ManualBlock(String language, String text) {
  private static final Pattern FENCED = Pattern.compile("(?ms)^( *)```(\\w*)\n(.*?)^\\1```$");
  private static final Pattern HEADING = Pattern.compile("(?m)^## (.*)$");

  /// The blocks under a heading of a page in docs/.
  static List<ManualBlock> under(String page, String heading) {
    var text = read(page);
    var title = "\n## " + heading + "\n";
    assertThat(text).contains(title);
    var section = HEADING.split(text.substring(text.indexOf(title) + title.length()), 2)[0];
    return FENCED
        .matcher(section)
        .results()
        .map(block ->
            new ManualBlock(block.group(2), block.group(3).indent(-block.group(1).length())))
        .toList();
  }

  static List<String> headings(String page) {
    return HEADING.matcher(read(page)).results().map(heading -> heading.group(1)).toList();
  }

  /// `file` after the changes that this `diff` block shows. A line `@@` separates two changes.
  String appliedTo(String file) {
    var changed = "\n" + file;
    for (var hunk : text.split("(?m)^@@\n", -1)) {
      var before = "\n" + linesWithout('+', hunk);
      assertThat(changed).containsOnlyOnce(before);
      changed = changed.replace(before, "\n" + linesWithout('-', hunk));
    }
    return changed.substring(1);
  }

  private static String linesWithout(char mark, String hunk) {
    return hunk.lines()
        .filter(line -> line.charAt(0) != mark)
        .map(line -> line.substring(1) + "\n")
        .collect(joining());
  }

  private static String read(String page) {
    try {
      return Files.readString(Path.of("../docs", page));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
