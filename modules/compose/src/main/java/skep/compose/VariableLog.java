package skep.compose;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.compose.ComposeNode.Mapping;
import skep.compose.ComposeNode.Scalar;
import skep.compose.ComposeNode.Sequence;

/// Notes where the files of one reading mention variables. A mention counts even if a default or a
/// later file makes it idle, so the log has every field that a variable can shape. Not thread-safe.
final class VariableLog {
  /// The last segment of a field whose name comes from a variable.
  static final String ANY_NAME = "*";

  private static final Pattern MENTION = Pattern.compile("\\$(?:\\$|\\{?([_a-zA-Z]\\w*))");

  /// Variables by field.
  private final SortedMap<String, SortedSet<String>> fields = new TreeMap<>();

  /// The variables that a value in `.env` or an `--env-file` is made of.
  private final SortedMap<String, SortedSet<String>> parts = new TreeMap<>();

  /// The services that each one extends.
  private final SortedMap<String, SortedSet<String>> bases = new TreeMap<>();

  /// The paths of `env_file` and `label_file`, by service. An `env_file` may be missing.
  final SortedMap<String, SortedSet<String>> serviceFiles = new TreeMap<>();

  /// The services that have the project's `.env` as an `env_file`.
  final SortedSet<String> takingAll = new TreeSet<>();

  /// The paths of all services' `env_file` entries, including files that are missing.
  final SortedSet<String> envFiles = new TreeSet<>();

  /// The values from env files, by the names under which the swarm would store them.
  final SortedMap<String, GivenValue> given = new TreeMap<>();

  /// The lines of all services' `env_file` entries, by keys such as `.env:NAME`.
  final SortedMap<String, GivenValue> lines = new TreeMap<>();

  /// Names to which the swarm gives another value than `.env`.
  final SortedSet<String> overridden = new TreeSet<>();

  /// @param node as it is written
  void scan(ComposeNode node, String path) {
    switch (node) {
      case Scalar scalar -> mentioned(scalar.value().text()).forEach(name -> add(path, name));
      case Sequence(var items, _) -> {
        boolean hasNames = path.endsWith(".environment") || path.endsWith(".build.args");
        for (int i = 0; i < items.size(); i++) {
          var item = items.get(i);
          var name = hasNames ? item.toValue().text().split("=", 2)[0] : Integer.toString(i);
          scan(item, path + "." + (name.contains("$") ? ANY_NAME : name));
        }
      }
      case Mapping(var keys, _, _) ->
          keys.forEach((name, field) -> {
            var at = path.isEmpty() ? name : path + "." + name;
            if (Variables.isFilled(name, at)) {
              scan(field, at);
            }
          });
    }
  }

  void add(String field, String variable) {
    put(fields, field, variable);
  }

  /// A file with variables for the Compose files.
  void definitions(byte[] file) {
    for (var line : EnvFile.statements(file)) {
      mentioned(line.text()).forEach(part -> put(parts, line.name(), part));
    }
  }

  /// @param key `environment` or `labels`
  void serviceFile(String service, String key, String path, byte[] file) {
    put(serviceFiles, service, path);
    for (var line : EnvFile.statements(file)) {
      var field = "services." + service + "." + key + "." + line.name();
      mentioned(line.text()).forEach(name -> add(field, name));
      if (line.text().strip().endsWith(line.name()) && !line.text().contains("=")) {
        add(field, line.name());
      }
    }
  }

  /// Returns the values that were read from an env file, each with that file and its formula.
  static SortedMap<String, GivenValue> withOrigins(
      SortedMap<String, String> values, String path, byte[] file) {
    var formulas = new TreeMap<String, String>();
    for (var line : EnvFile.statements(file)) {
      var names = mentioned(line.text());
      formulas.put(line.name(), names.isEmpty() || names.contains(line.name()) ? "" : line.text());
    }
    var found = new TreeMap<String, GivenValue>();
    values.forEach((name, value) ->
        found.put(name, new GivenValue(value, path, formulas.getOrDefault(name, ""))));
    return found;
  }

  void extension(String service, String base) {
    put(bases, service, base);
  }

  /// The variables of the fields that begin with `prefix`, by field.
  SortedMap<String, SortedSet<String>> under(String prefix) {
    var found = new TreeMap<>(fields.subMap(prefix, prefix + Character.MAX_VALUE));
    found.replaceAll((_, names) -> withParts(names));
    return found;
  }

  /// The same for a service and those that it extends, by the field's path within the service.
  SortedMap<String, SortedSet<String>> ofService(String service) {
    var found = new TreeMap<String, SortedSet<String>>();
    for (var each : closure(bases, List.of(service))) {
      var prefix = "services." + each + ".";
      under(prefix)
          .forEach((field, names) ->
              names.forEach(name -> put(found, field.substring(prefix.length()), name)));
    }
    return found;
  }

  SortedSet<String> withParts(Collection<String> variables) {
    return closure(parts, variables);
  }

  boolean isEmpty() {
    return fields.isEmpty() && envFiles.isEmpty();
  }

  private static SortedSet<String> mentioned(String text) {
    var names = new TreeSet<String>();
    if (text.indexOf('$') >= 0) {
      MENTION
          .matcher(text)
          .results()
          .filter(m -> m.group(1) != null)
          .forEach(m -> names.add(m.group(1)));
    }
    return names;
  }

  private static SortedSet<String> closure(
      SortedMap<String, SortedSet<String>> edges, Collection<String> start) {
    var found = new TreeSet<String>();
    var open = new ArrayDeque<>(start);
    while (!open.isEmpty()) {
      var name = open.remove();
      if (found.add(name)) {
        open.addAll(edges.getOrDefault(name, new TreeSet<>()));
      }
    }
    return found;
  }

  private static void put(SortedMap<String, SortedSet<String>> map, String key, String value) {
    map.computeIfAbsent(key, _ -> new TreeSet<>()).add(value);
  }
}
