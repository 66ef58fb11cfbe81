package skep.cluster.engine.docker;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.model.ModelJson;

/// Picks from the output of `docker diff` what a user would miss in a new container.
final class LayerChanges {
  private static final int MODIFIED = 0;
  private static final int DELETED = 2;

  /// Each question is a request to the Engine.
  private static final int QUESTIONS_MAX = 10;

  private static final Pattern SCRATCH =
      Pattern.compile(
          "^/(tmp|run|dev|var/(run|lock|tmp|cache|log))(/|$)"
              + "|/(__pycache__|\\.cache)(/|$)"
              + "|(\\.(pid|sock|pyc)|/\\.[a-z_]*history|/sbin/docker-init)$");

  private LayerChanges() {}

  /// An entry of `GET /containers/ID/changes`.
  @Json
  record LayerChange(@Json.Property("Path") String path, @Json.Property("Kind") int kind) {}

  /// Asks the Engine about a path.
  interface DirectoryTest {
    boolean isDirectory(String path) throws IOException;
  }

  /// The Engine responds with `null` if nothing has changed.
  static List<LayerChange> parse(String json) {
    return json.strip().equals("null") ? List.of() : ModelJson.readList(LayerChange.class, json);
  }

  /// The added and modified paths, sorted. The Engine also lists all their parents, the mount
  /// points that it has created, and directories in which a file has come and gone.
  ///
  /// @param mounts the container's mount points
  static List<String> unsaved(List<LayerChange> changes, List<String> mounts, DirectoryTest test)
      throws IOException {
    var all = new TreeSet<>(mounts);
    changes.forEach(change -> all.add(change.path()));
    var unsaved = new TreeSet<String>();
    int questions = 0;
    for (var change : changes) {
      var path = change.path();
      var below = all.ceiling(path + "/");
      if (change.kind() == DELETED
          || (below != null && below.startsWith(path + "/"))
          || SCRATCH.matcher(path).find()
          || mounts.stream().anyMatch(mount -> (path + "/").startsWith(mount + "/"))) {
        continue;
      }
      if (change.kind() != MODIFIED || ++questions > QUESTIONS_MAX || !test.isDirectory(path)) {
        unsaved.add(path);
      }
    }
    return List.copyOf(unsaved);
  }
}
