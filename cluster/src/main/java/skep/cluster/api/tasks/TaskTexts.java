package skep.cluster.api.tasks;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import skep.cluster.api.json.DockerJson;
import skep.model.Task;

/// Texts of tasks as Docker's clients read them, kept for the next request. A client that waits for
/// a deploy lists all tasks several times a second, and few of them have changed.
final class TaskTexts {
  /// Number of texts that are kept, of about 3 kB each. Nothing is kept for longer lists.
  static final int MAX = 200;

  private final Map<String, Text> texts = new ConcurrentHashMap<>();

  private record Text(Task task, String json) {}

  String text(Task task) {
    var known = texts.get(task.id());
    if (known != null && known.task().equals(task)) {
      return known.json();
    }
    var json = DockerJson.writeForDocker(task);
    if (texts.size() > MAX) {
      texts.clear();
    }
    texts.put(task.id(), new Text(task, json));
    return json;
  }
}
