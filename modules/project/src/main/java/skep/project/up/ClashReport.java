package skep.project.up;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import skep.text.Value;

/// What a project would take from other stacks, and an override file that avoids it. Not
/// thread-safe.
final class ClashReport {
  /// Ports and routes.
  final Set<String> addresses = new LinkedHashSet<>();

  /// Fixed names of networks, secrets, configs and containers.
  final Set<String> names = new LinkedHashSet<>();

  /// Volumes and host directories.
  final Set<String> data = new LinkedHashSet<>();

  final Set<String> warnings = new LinkedHashSet<>();
  final ComposePatch patch = new ComposePatch();

  private final Supplier<Value> reader;
  private Value file = Value.nothing();

  /// @param reader of the merged Compose file, which most deployments do not need
  ClashReport(Supplier<Value> reader) {
    this.reader = reader;
  }

  /// A part of the merged Compose file.
  Value inFile(List<String> path) {
    if (!file.isPresent()) {
      file = reader.get();
    }
    var part = file;
    for (var key : path) {
      part = part.get(key);
    }
    return part;
  }

  /// The keys under `volumes`, `networks`, `secrets` or `configs` that mean this name in the swarm.
  List<String> keysOf(String kind, String stack, String name) {
    return inFile(List.of(kind)).fields().entrySet().stream()
        .filter(each ->
            name.equals(
                each.getValue().get("name").isTrue()
                    ? each.getValue().get("name").text()
                    : each.getValue().get("external").isTrue()
                        ? each.getKey()
                        : stack + "_" + each.getKey()))
        .map(each -> each.getKey())
        .toList();
  }
}
