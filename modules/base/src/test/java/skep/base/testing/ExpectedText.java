package skep.base.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/// Compares output with the committed files that hold the expected output. A failure shows only the
/// lines that differ, and ends with the command that writes the files again.
public final class ExpectedText {
  private static final int LINES_MAX = 12;
  private static final int FILES_MAX = 5;

  private ExpectedText() {}

  /// @param test the arguments of `./test` that choose the test which rewrites the file
  public static void check(String file, String committed, String actual, String test) {
    check(Map.of(file, committed), Map.of(file, actual), test);
  }

  /// Compares two sets of files. Each map leads from a file's name to its text.
  public static void check(Map<String, String> committed, Map<String, String> actual, String test) {
    var files = new TreeSet<>(committed.keySet());
    files.addAll(actual.keySet());
    files.removeIf(
        file -> committed.containsKey(file) && committed.get(file).equals(actual.get(file)));
    if (files.isEmpty()) {
      return;
    }
    var report = new ArrayList<String>();
    report.add("the output differs from " + String.join(", ", files));
    for (var file : files.stream().limit(FILES_MAX).toList()) {
      report.addAll(
          difference(file, committed.getOrDefault(file, ""), actual.getOrDefault(file, "")));
    }
    report.add(
        "If that is intended, run `./test %s -Dskep.rewrite=true`, and review the diff."
            .formatted(test));
    throw new AssertionError(String.join("\n", report));
  }

  /// Returns the lines between the common start and the common end of two texts.
  private static List<String> difference(String file, String committed, String actual) {
    var before = List.of(committed.split("\n", -1));
    var after = List.of(actual.split("\n", -1));
    int shorter = Math.min(before.size(), after.size());
    int start = 0;
    while (start < shorter && before.get(start).equals(after.get(start))) {
      start++;
    }
    int end = 0;
    while (start + end < shorter && before.reversed().get(end).equals(after.reversed().get(end))) {
      end++;
    }
    var lines = new ArrayList<>(List.of("%s, from line %d:".formatted(file, start + 1)));
    lines.addAll(marked("- ", before.subList(start, before.size() - end)));
    lines.addAll(marked("+ ", after.subList(start, after.size() - end)));
    return lines;
  }

  private static List<String> marked(String mark, List<String> lines) {
    var shown = new ArrayList<>(lines.stream().limit(LINES_MAX).map(mark::concat).toList());
    if (lines.size() > LINES_MAX) {
      shown.add("%s(%d more lines)".formatted(mark, lines.size() - LINES_MAX));
    }
    return shown;
  }
}
