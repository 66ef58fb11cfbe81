package skep.shell.help;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// An entry of `descriptions.txt`, whose first lines explain the format. The file is read when this
/// class is first used, which only help and manual pages do.
///
/// @param items the meaning of each term, in the file's order. A command's terms are exit codes.
public record ManualEntry(List<String> paragraphs, Map<String, String> items) {
  static final ManualEntry NONE = new ManualEntry(List.of(), Map.of());
  static final Map<String, ManualEntry> BY_NAME = read();

  private static Map<String, ManualEntry> read() {
    try (var in = ManualEntry.class.getResourceAsStream("descriptions.txt")) {
      var text = new String(Objects.requireNonNull(in).readAllBytes(), UTF_8);
      var blocks = text.split("\n== ", -1);
      var entries = new LinkedHashMap<String, ManualEntry>();
      for (int i = 1; i < blocks.length; i++) {
        var lines = blocks[i].lines().toList();
        for (var name : lines.getFirst().split(", ", -1)) {
          entries.put(name, parse(lines.subList(1, lines.size())));
        }
      }
      return entries;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ManualEntry parse(List<String> lines) {
    var paragraphs = new ArrayList<String>();
    var items = new LinkedHashMap<String, String>();
    for (var line : lines) {
      if (line.startsWith("- ")) {
        var parts = line.substring(2).split(": ", 2);
        items.put(parts[0], parts[1]);
      } else {
        paragraphs.add(line);
      }
    }
    return new ManualEntry(List.copyOf(paragraphs), Collections.unmodifiableMap(items));
  }

  /// The description of a command, a noun or a section of skep(1). It is empty if there is none.
  public static ManualEntry of(List<String> path) {
    return BY_NAME.getOrDefault(String.join(" ", path), NONE);
  }
}
