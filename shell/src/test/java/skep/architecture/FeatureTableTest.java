package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// The table of features in ARCHITECTURE.md covers the main code, and its sizes are about right.
final class FeatureTableTest {
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (.+) \\| ([\\d,]+) \\| `(.+)` \\|$");
  private static final Pattern NO_CODE = Pattern.compile("\\s*(//|/\\*|\\*|import |package |$)");

  private record Entry(String packageName, String feature, long statedLines) {}

  @Test
  void every_package_belongs_to_a_feature_of_the_stated_size() throws IOException {
    var entries = entries();
    var lines = new TreeMap<String, Long>();
    for (var source : MainSource.ALL) {
      // The package `skep` has only the program's entry point.
      if (!source.name().equals("package-info") && !source.packageName().equals("skep")) {
        var entry = closest(entries, source.packageName());
        assertThat(entry).as("a row for %s", source.packageName()).isPresent();
        long count = source.text().lines().filter(it -> !NO_CODE.matcher(it).lookingAt()).count();
        lines.merge(entry.orElseThrow().feature(), count, Long::sum);
      }
    }

    for (var entry : entries) {
      assertThat(MainSource.ALL)
          .as(entry.packageName())
          .anyMatch(source -> contains(entry, source.packageName()));
      assertThat(lines.get(entry.feature()))
          .as(entry.feature())
          .isCloseTo(entry.statedLines(), withinPercentage(20));
    }
  }

  private static List<Entry> entries() throws IOException {
    var entries = new ArrayList<Entry>();
    for (var row = ROW.matcher(Files.readString(Path.of("../ARCHITECTURE.md"))); row.find(); ) {
      long stated = Long.parseLong(row.group(2).replace(",", ""));
      for (var name : row.group(3).split("` `")) {
        entries.add(new Entry("skep." + name, row.group(1), stated));
      }
    }
    return entries;
  }

  private static Optional<Entry> closest(List<Entry> entries, String packageName) {
    return entries.stream()
        .filter(entry -> contains(entry, packageName))
        .max(Comparator.comparingInt(entry -> entry.packageName().length()));
  }

  private static boolean contains(Entry entry, String packageName) {
    return (packageName + ".").startsWith(entry.packageName() + ".");
  }
}
