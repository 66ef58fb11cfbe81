package skep.cluster.api.local;

import java.util.List;
import java.util.stream.Stream;
import skep.core.access.ShownFields;
import skep.core.access.ShownFields.Audience;
import skep.text.JsonText;

/// What a container may do that got the socket for reading: a list of allowed requests, and their
/// {@link ShownFields}. Join tokens, keys, config data, logs and files are never included.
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

  /// The fields that a successful response to an allowed request shows.
  static ShownFields fields(List<String> path) {
    return switch (path.getFirst()) {
      case "version" -> ShownFields.VERSION;
      case "info" -> ShownFields.INFO;
      case "events" -> ShownFields.EVENT;
      case "services" -> ShownFields.SERVICE;
      case "tasks" -> ShownFields.TASK;
      case "nodes" -> ShownFields.NODE;
      case "networks" -> ShownFields.NETWORK;
      case "containers" -> ShownFields.CONTAINER;
      default -> ShownFields.ERROR;
    };
  }

  /// The listed fields of an event, without the command of an `exec`, which may contain a password:
  /// `exec_create: mysqldump -p...`.
  static String event(String event) {
    var shown = ShownFields.EVENT.of(JsonText.read(event), Audience.CONTAINER);
    for (var name : List.of("status", "Action")) {
      var action = shown.get(name).text();
      int command = action.indexOf(": ");
      if (action.startsWith("exec_") && command > 0) {
        shown = shown.with(name, action.substring(0, command));
      }
    }
    return JsonText.write(shown);
  }
}
