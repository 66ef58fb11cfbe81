package skep.model;

import java.util.Map;

/// The service label by which `skep up` asks for Docker Compose's rules in place of Swarm's. It is
/// a label because Docker's clients drop unknown fields, earlier versions store it, and adding it
/// replaces no task.
public final class ComposeLabels {
  /// Also the prefix of the settings of such services.
  public static final String MARK = "skep.compose";

  private ComposeLabels() {}

  /// @param labels of a service
  public static boolean isMarked(Map<String, String> labels) {
    return "true".equals(labels.get(MARK));
  }
}
