package skep.core.routing;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import skep.model.Limits;
import skep.text.GoDuration;

/// How long a request or connection waits for a task during a [PlannedGaps planned gap].
public final class HoldTime {
  /// A label of the service, so changing it replaces no task. With `0` nothing waits.
  private static final String LABEL = "skep.hold-time";

  private static final Duration DEFAULT = Duration.ofSeconds(30);
  private static final Duration MAX = Duration.ofMinutes(10);

  private HoldTime() {}

  /// An invalid value, which only an earlier version of skep accepts, counts as the default.
  public static Duration of(Map<String, String> serviceLabels) {
    return Optional.ofNullable(serviceLabels.get(LABEL)).flatMap(HoldTime::parse).orElse(DEFAULT);
  }

  /// What is wrong with the label, if there is one.
  public static Optional<String> problem(Map<String, String> serviceLabels) {
    return Optional.ofNullable(serviceLabels.get(LABEL))
        .filter(value -> parse(value).isEmpty())
        .map(value ->
            "invalid value \"%s\" for the label %s: use a duration of at most 10m, such as 45s, or 0"
                .formatted(Limits.shortened(value), LABEL));
  }

  private static Optional<Duration> parse(String text) {
    try {
      return Optional.of(GoDuration.parse(text))
          .filter(time -> !time.isNegative() && time.compareTo(MAX) <= 0);
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
