package skep.core.orchestrator;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import skep.model.JobSchedule;
import skep.text.GoDuration;

/// Reads how long a run of a scheduled job may take.
public final class RunTimeLimit {
  private static final Duration MINIMUM = Duration.ofSeconds(1);

  private RunTimeLimit() {}

  /// @throws IllegalArgumentException if the label is invalid
  public static Optional<Duration> parse(Map<String, String> labels) {
    var text = labels.get(JobSchedule.TIME_LIMIT_LABEL);
    var limit = of(labels);
    if (text != null && limit.isEmpty()) {
      throw new IllegalArgumentException(
          "invalid time limit \"%s\"; use a duration of at least 1s, such as 30m or 2h"
              .formatted(text));
    }
    return limit;
  }

  /// Empty also if the label is invalid: an earlier version of skep stores labels unchecked.
  static Optional<Duration> of(Map<String, String> labels) {
    try {
      return Optional.ofNullable(labels.get(JobSchedule.TIME_LIMIT_LABEL))
          .map(text -> GoDuration.parse(text.strip()))
          .filter(limit -> limit.compareTo(MINIMUM) >= 0);
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
