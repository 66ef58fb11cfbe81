package skep.spec;

import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import skep.model.ComposeLabels;
import skep.model.Limits;

/// The part that a service of `skep up` has in discovery through the Docker socket, which lists the
/// containers of one node only.
public enum DiscoveryRole {
  /// Reads the list, as Traefik's Docker provider does.
  WATCHER,
  /// Has labels or variables for a watcher.
  TARGET,
  /// Neither watches nor has to be seen.
  OFF;

  /// The service label. `up` sets it unless the file does.
  public static final String LABEL = ComposeLabels.MARK + ".discovery";

  /// The value of the label.
  public String wire() {
    return name().toLowerCase(Locale.ROOT);
  }

  /// @param labels of a service
  public static Optional<DiscoveryRole> of(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(LABEL))
        .flatMap(
            word -> Arrays.stream(values()).filter(role -> role.wire().equals(word)).findAny());
  }

  /// What is wrong with the label of a service.
  public static Optional<String> problem(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(LABEL))
        .filter(_ -> of(labels).isEmpty())
        .map(word ->
            "invalid value \"%s\" for label %s (valid: watcher, target, off)"
                .formatted(Limits.shortened(word), LABEL));
  }
}
