package skep.spec;

import java.util.Map;
import java.util.Optional;
import skep.model.Limits;

/// The share of server errors above which a service's routes are a problem, if it lasts.
public final class ErrorThreshold {
  /// A label of the service, such as `10%`. With `100%` errors are never a problem.
  public static final String LABEL = "skep.error-threshold";

  public static final double DEFAULT_PERCENT = 5;

  private ErrorThreshold() {}

  /// An invalid value, which only an earlier version of skep accepts, counts as the default.
  public static double percent(Map<String, String> labels) {
    return parse(labels.getOrDefault(LABEL, "")).orElse(DEFAULT_PERCENT);
  }

  /// What is wrong with the label, if there is one.
  public static Optional<String> problem(Map<String, String> labels) {
    return Optional.ofNullable(labels.get(LABEL))
        .filter(text -> parse(text).isEmpty())
        .map(text ->
            "invalid value \"%s\" for label %s: must be a percentage from 0%% to 100%%"
                .formatted(Limits.shortened(text), LABEL));
  }

  private static Optional<Double> parse(String text) {
    return Optional.of(text)
        .filter(given -> given.matches("\\d{1,3}(\\.\\d{1,3})?%"))
        .map(given -> Double.parseDouble(given.replace("%", "")))
        .filter(percent -> percent <= 100);
  }
}
