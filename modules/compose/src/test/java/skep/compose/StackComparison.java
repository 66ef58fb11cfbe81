package skep.compose;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.text.JsonText;
import skep.text.Value;

/// What skep makes of compose files beside what Docker's own program asks a server for.
final class StackComparison {
  private StackComparison() {}

  /// Reads from the disk, as the command does.
  static Source source(Path directory, List<String> files, Map<String, String> environment) {
    return new Source(
        files, directory.toString(), new TreeMap<>(environment), List.of(), StackComparison::read);
  }

  /// The document with its fields in order, without the server's ids, and without what only skep
  /// asks for.
  static Value sorted(Value value) {
    if (value instanceof Value.Items(var items)) {
      return new Value.Items(items.stream().map(StackComparison::sorted).toList());
    }
    if (!(value instanceof Value.Fields(var fields))) {
      return value;
    }
    var sorted = new TreeMap<String, Value>();
    fields.forEach((name, field) -> sorted.put(name, sorted(field)));
    sorted.remove("SecretID");
    sorted.remove("ConfigID");
    sorted.remove("SkepDependsOn");
    // Docker's program sorts by number only: ports with one number come in any order.
    sorted.computeIfPresent("Ports", (_, ports) -> sortedByProtocol(ports));
    return new Value.Fields(sorted);
  }

  private static Value sortedByProtocol(Value ports) {
    return new Value.Items(
        ports.items().stream()
            .sorted(
                Comparator.comparingLong((Value port) -> port.get("PublishedPort").number())
                    .thenComparing(port -> port.get("Protocol").text()))
            .toList());
  }

  private static Optional<byte[]> read(String path) {
    try {
      var file = Path.of(path);
      return Files.exists(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.toString(), e);
    }
  }

  /// What skep makes of the files, which are relative to `directory`.
  static StackSpecs specs(Path directory, List<String> files, Map<String, String> environment)
      throws ComposeException {
    return StackSpecs.read("demo", ProjectOptions.of(source(directory, files, environment)));
  }

  /// One line for each field in which the documents differ: its path and both values.
  static List<String> differences(Value docker, Value ours) {
    var differences = new ArrayList<String>();
    compare("", sorted(docker), sorted(ours), differences);
    return differences;
  }

  private static void compare(String path, Value docker, Value ours, List<String> differences) {
    if (docker.items().size() == ours.items().size() && !docker.items().isEmpty()) {
      for (int i = 0; i < docker.items().size(); i++) {
        compare(path + "." + i, docker.items().get(i), ours.items().get(i), differences);
      }
    } else if (docker instanceof Value.Fields && ours instanceof Value.Fields) {
      var names = new TreeSet<>(docker.fields().keySet());
      names.addAll(ours.fields().keySet());
      for (var name : names) {
        compare(path + "." + name, docker.get(name), ours.get(name), differences);
      }
    } else if (!docker.equals(ours)) {
      differences.add(
          "%s: docker %s, skep %s"
              .formatted(path.substring(1), JsonText.write(docker), JsonText.write(ours)));
    }
  }
}
