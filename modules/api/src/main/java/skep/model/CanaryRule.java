package skep.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import skep.text.GoDuration;

/// How long a new version runs beside the old one, and which share of the requests it gets.
///
/// @param duration zero: there is no canary
@Json
public record CanaryRule(
    @Json.Property("Duration") Duration duration, @Json.Property("Percent") int percent) {
  /// The key of a service in a Compose file.
  public static final String KEY = "x-skep-canary";

  /// The label that the key becomes, such as `2m0s 10%`.
  public static final String LABEL = "skep.compose.canary";

  private static final int DEFAULT_PERCENT = 10;

  /// The old tasks must keep enough requests for a comparison.
  private static final int PERCENT_MAX = 50;

  private static final Duration DURATION_MIN = Duration.ofSeconds(5);
  private static final Duration DURATION_MAX = Duration.ofDays(1);

  public CanaryRule {
    duration = Fields.or(duration, Duration.ZERO);
  }

  /// @param share a percentage, with or without its sign; empty: the default
  /// @throws IllegalArgumentException with a message for people
  public static CanaryRule parse(String duration, String share) {
    var time = GoDuration.parse(duration);
    if (!time.isZero() && (time.compareTo(DURATION_MIN) < 0 || time.compareTo(DURATION_MAX) > 0)) {
      throw new IllegalArgumentException("a canary runs for 5s to 24h, or 0 for none");
    }
    if (share.isEmpty()) {
      return new CanaryRule(time, DEFAULT_PERCENT);
    }
    int percent = share.matches("\\d{1,3}%?") ? Integer.parseInt(share.replace("%", "")) : 0;
    if (percent < 1 || percent > PERCENT_MAX) {
      throw new IllegalArgumentException(
          "a canary's share is a whole percentage from 1 to " + PERCENT_MAX);
    }
    return new CanaryRule(time, percent);
  }

  /// Reads the form of [#toString].
  ///
  /// @throws IllegalArgumentException with a message for people
  public static CanaryRule parse(String text) {
    var parts = text.split(" ", 2);
    return parse(parts[0], parts.length > 1 ? parts[1] : "");
  }

  /// The rule in a service's labels, which have no [#problem].
  public static Optional<CanaryRule> of(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(LABEL)).map(CanaryRule::parse);
  }

  /// What is wrong with the label, if there is one.
  public static Optional<String> problem(Map<String, String> labels) {
    try {
      var _ = of(labels);
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.of("label %s: %s".formatted(LABEL, e.getMessage()));
    }
  }

  public boolean isOff() {
    return duration.isZero();
  }

  /// `10% of the requests for 2m0s`.
  public String text() {
    return "%d%% of the requests for %s".formatted(percent, GoDuration.format(duration));
  }

  @Override
  public String toString() {
    return "%s %d%%".formatted(GoDuration.format(duration), percent);
  }
}
