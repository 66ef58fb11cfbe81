package skep.spec;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec;
import skep.text.GoDuration;

/// How long a task of `skep up` may take to become healthy. Until then, failed health checks do not
/// stop it. Afterwards it is stopped only if it has no data.
public final class StartTimeout {
  /// A label of the service, so changing it replaces no task.
  public static final String LABEL = "skep.compose.start-timeout";

  private static final Duration DEFAULT = Duration.ofMinutes(15);

  private StartTimeout() {}

  /// Empty for a service that follows Swarm's rules. An invalid value, which only an earlier
  /// version of skep accepts, counts as the default.
  public static Optional<Duration> of(Map<String, String> serviceLabels) {
    return ServiceRules.of(serviceLabels).waitsForHealth()
        ? Optional.of(parse(serviceLabels.getOrDefault(LABEL, "")).orElse(DEFAULT))
        : Optional.empty();
  }

  /// What is wrong with the label, if there is one.
  public static Optional<String> problem(Map<String, String> serviceLabels) {
    return Optional.ofNullable(serviceLabels.get(LABEL))
        .filter(value -> parse(value).isEmpty())
        .map(value ->
            "invalid value \"%s\" for the label %s: use a positive duration such as 90s or 2h"
                .formatted(value, LABEL));
  }

  private static Optional<Duration> parse(String text) {
    try {
      return Optional.of(text)
          .filter(given -> !given.isEmpty())
          .map(GoDuration::parse)
          .filter(Duration::isPositive);
    } catch (IllegalArgumentException invalid) {
      return Optional.empty();
    }
  }

  /// Whether the task writes to a volume or host path that its successor would find half written.
  public static boolean hasData(TaskSpec spec) {
    var container = spec.containerSpec();
    return container.mounts().stream()
            .anyMatch(mount -> DataMounts.isNamedVolume(mount) && !mount.readOnly())
        || !DataMounts.writableBinds(container).isEmpty();
  }

  /// Whether the task may be initializing its data, so that only a user may stop it.
  public static boolean protects(Service service, Task task) {
    return task.state() == TaskState.STARTING
        && task.isLive()
        && service.rules().waitsForHealth()
        && hasData(task.spec());
  }

  /// Whether the task's node has reported that it was not healthy in time. A report about a shorter
  /// timeout than the service has now does not count.
  public static boolean isExceeded(Service service, Task task) {
    var cause = task.status().cause();
    return cause.kind() == CauseKind.START_TIMEOUT
        && cause.subjects().stream()
            .flatMap(subject -> parse(subject).stream())
            .allMatch(reported -> reported.compareTo(of(service.labels()).orElse(reported)) >= 0);
  }
}
