package skep.base.outgoing;

import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/// The `Retry-After` header: seconds or an HTTP date.
public final class RetryAfter {
  private RetryAfter() {}

  /// Empty if the header is absent, malformed or in the past.
  public static Optional<Duration> of(HttpHeaders headers) {
    var value = headers.firstValue("Retry-After").orElse("");
    if (value.matches("\\d{1,9}")) {
      return Optional.of(Duration.ofSeconds(Long.parseLong(value)));
    }
    var serverTime = headers.firstValue("Date").flatMap(RetryAfter::date).orElseGet(Instant::now);
    return date(value).map(at -> Duration.between(serverTime, at)).filter(Duration::isPositive);
  }

  private static Optional<Instant> date(String text) {
    try {
      return Optional.of(Instant.from(DateTimeFormatter.RFC_1123_DATE_TIME.parse(text)));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
