package skep.spec;

import java.util.Map;
import java.util.Optional;
import skep.model.ComposeLabels;
import skep.model.Limits;

/// Compose's `mem_reservation`: what the kernel shrinks a container to when memory is short. Unlike
/// a service's reservation, it excludes no node.
public final class SoftMemoryLimit {
  /// The service label, in bytes.
  public static final String LABEL = ComposeLabels.MARK + ".mem-reservation";

  private SoftMemoryLimit() {}

  /// @param labels of a service
  /// @return bytes; 0 without a valid label
  public static long of(Map<String, String> labels) {
    var text = labels.get(LABEL);
    return text != null && text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
  }

  /// What is wrong with the label of a service.
  public static Optional<String> problem(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(LABEL))
        .filter(_ -> of(labels) == 0)
        .map(text ->
            "invalid value \"%s\" for label %s: must be a number of bytes"
                .formatted(Limits.shortened(text), LABEL));
  }
}
