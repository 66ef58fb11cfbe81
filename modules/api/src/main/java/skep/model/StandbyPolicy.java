package skep.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.model.ContainerSpec.Mount;
import skep.text.GoDuration;

/// How a standby copy is kept. Users set it with labels of the volume or of its mounts.
///
/// @param interval from the start of one round to the start of the next
/// @param maxPause for which a round may freeze the containers
@Json
public record StandbyPolicy(
    @Json.Property("Interval") Duration interval, @Json.Property("MaxPause") Duration maxPause) {
  /// Label of a volume: the interval, or [#OFF].
  public static final String INTERVAL_LABEL = "skep.standby";

  public static final String MAX_PAUSE_LABEL = "skep.max-pause";
  public static final String OFF = "off";
  public static final Duration DEFAULT_MAX_PAUSE = Duration.ofSeconds(5);

  public StandbyPolicy {
    interval = Fields.need(interval, "Interval");
    maxPause = Fields.or(maxPause, DEFAULT_MAX_PAUSE);
  }

  /// The value of [#INTERVAL_LABEL]; empty if it is off or invalid.
  public static Optional<Duration> parseInterval(String text) {
    return parse(text, Duration.ofSeconds(10), Duration.ofDays(7));
  }

  /// The value of [#MAX_PAUSE_LABEL]; empty if it is invalid.
  public static Optional<Duration> parseMaxPause(String text) {
    return parse(text, Duration.ofMillis(100), Duration.ofMinutes(1));
  }

  /// What is wrong with a volume's label; empty for valid values and for other labels.
  public static Optional<String> fault(String label, String value) {
    String valid;
    if (label.equals(INTERVAL_LABEL) && !value.equals(OFF) && parseInterval(value).isEmpty()) {
      valid = "a duration from 10s to 168h, or off";
    } else if (label.equals(MAX_PAUSE_LABEL) && parseMaxPause(value).isEmpty()) {
      valid = "a duration from 100ms to 1m";
    } else {
      return Optional.empty();
    }
    return Optional.of(
        "invalid value \"%s\" for %s (valid: %s)".formatted(Limits.shortened(value), label, valid));
  }

  /// The mount without the policy's labels. The leader reads them from the service and never from a
  /// task, so a change of them needs no new container.
  static Mount removedFrom(Mount mount) {
    var labels = new TreeMap<>(mount.volumeOptions().get("Labels").fields());
    boolean hadPolicy = labels.keySet().removeAll(List.of(INTERVAL_LABEL, MAX_PAUSE_LABEL));
    return hadPolicy ? mount.withVolumeLabels(labels) : mount;
  }

  private static Optional<Duration> parse(String text, Duration min, Duration max) {
    try {
      return Optional.of(GoDuration.parse(text))
          .filter(time -> time.compareTo(min) >= 0 && time.compareTo(max) <= 0);
    } catch (IllegalArgumentException | ArithmeticException invalid) {
      return Optional.empty();
    }
  }
}
