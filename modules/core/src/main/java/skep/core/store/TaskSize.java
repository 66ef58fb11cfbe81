package skep.core.store;

import java.util.Collection;
import java.util.List;
import skep.model.TaskSpec;

/// Estimate of a task's size, for limits.
public final class TaskSize {
  /// Size of a task's JSON without the texts of its spec.
  public static final int BARE_BYTES = 1_000;

  private TaskSize() {}

  /// Approximate size of a task's JSON.
  public static long bytes(TaskSpec spec) {
    var container = spec.containerSpec();
    long texts = container.image().length();
    for (var list : List.of(container.env(), container.args(), container.command())) {
      texts += length(list);
    }
    for (var map : List.of(container.labels(), container.sysctls())) {
      texts += length(map.keySet()) + length(map.values());
    }
    texts += 50L * container.mounts().size() + length(container.hosts());
    return BARE_BYTES + texts;
  }

  private static long length(Collection<String> texts) {
    long length = 0;
    for (var text : texts) {
      length += text.length() + 3;
    }
    return length;
  }
}
