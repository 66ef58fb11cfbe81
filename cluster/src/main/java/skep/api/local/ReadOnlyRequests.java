package skep.api.local;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import skep.model.ProjectMount;
import skep.text.JsonText;
import skep.text.Value;

/// What a container may do that got the socket for reading: a list of allowed requests, and what
/// their responses leave out. Join tokens, keys, config data, logs and files are never included.
final class ReadOnlyRequests {
  private static final String ANY = "{}";

  /// Paths without their version.
  private static final List<List<String>> ALLOWED =
      Stream.of(
              "_ping",
              "version",
              "info",
              "events",
              "services",
              "services/{}",
              "tasks",
              "tasks/{}",
              "nodes",
              "nodes/{}",
              "networks",
              "networks/{}",
              "containers/json",
              "containers/{}/json")
          .map(path -> List.of(path.split("/", -1)))
          .toList();

  private ReadOnlyRequests() {}

  /// @param path without its version
  static boolean isAllowed(String method, List<String> path) {
    return (method.equals("GET") || method.equals("HEAD"))
        && !path.contains("..")
        && ALLOWED.stream().anyMatch(allowed -> isMatch(allowed, path));
  }

  private static boolean isMatch(List<String> pattern, List<String> path) {
    if (pattern.size() != path.size()) {
      return false;
    }
    for (int i = 0; i < path.size(); i++) {
      if (!pattern.get(i).equals(ANY) && !pattern.get(i).equals(path.get(i))) {
        return false;
      }
    }
    return true;
  }

  /// The document without the values of environment variables, which are often passwords.
  static Value withoutValues(Value document) {
    return switch (document) {
      case Value.Items(var items) ->
          new Value.Items(items.stream().map(ReadOnlyRequests::withoutValues).toList());
      case Value.Fields(var fields) -> {
        Map<String, Value> shown = new LinkedHashMap<>();
        fields.forEach(
            (name, value) ->
                shown.put(
                    name,
                    name.equals("Env") && value instanceof Value.Items
                        ? names(value)
                        : withoutValues(value)));
        yield new Value.Fields(shown);
      }
      case Value.Text(var text) when text.contains("tree-") ->
          // A hash of project files would let a guessed password be verified.
          Value.of(ProjectMount.TREE_ID.matcher(text).replaceAll("tree"));
      default -> document;
    };
  }

  /// An event without the command of an `exec`, which may contain a password: `exec_create:
  /// mysqldump -p...`.
  static String withoutCommand(String event) {
    var shown = JsonText.read(event);
    for (var name : List.of("status", "Action")) {
      var action = shown.get(name).text();
      int command = action.indexOf(": ");
      if (action.startsWith("exec_") && command > 0) {
        shown = shown.with(name, action.substring(0, command));
      }
    }
    return JsonText.write(shown);
  }

  private static Value names(Value environment) {
    return Value.ofTexts(
        environment.texts().stream()
            .map(variable -> variable.replaceFirst("(?s)=.*", "="))
            .toList());
  }
}
