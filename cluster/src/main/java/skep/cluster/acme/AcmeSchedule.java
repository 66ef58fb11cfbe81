package skep.cluster.acme;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.base.Backoff;
import skep.model.Certificate;

/// When to contact the CA again.
final class AcmeSchedule {
  /// Failures other than refusals are counted only this far. Otherwise a name that waited a week
  /// for its DNS record would wait a day after its first refusal.
  private static final int MAX_TRANSIENT_FAILURES = 8;

  private static final int QUICK_RETRIES = 4;
  private static final int HOURLY_FAILURES = 12;
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  private AcmeSchedule() {}

  /// After a DNS or network failure: from 5 s, doubling up to 10 minutes.
  static Certificate afterFailure(Certificate certificate, Instant now) {
    int failures = certificate.failures();
    var delay = Backoff.delay(Duration.ofSeconds(5), Duration.ofMinutes(10), failures);
    return certificate
        .withFailures(failures < MAX_TRANSIENT_FAILURES ? failures + 1 : failures)
        .withNextTry(Optional.of(now.plus(delay)));
  }

  /// After a refusal: 1 minute, 10 minutes, hourly, then doubling up to a day, because Let's
  /// Encrypt pauses names that keep failing. Attempts get closer again as a valid certificate nears
  /// expiry.
  static Certificate afterRefusal(
      Certificate certificate, Optional<Duration> retryAfter, Instant now) {
    int failures = certificate.failures();
    var longest =
        certificate
            .notAfter()
            .filter(now::isBefore)
            .map(expiry -> clamp(Duration.between(now, expiry).dividedBy(4), HOUR, DAY))
            .orElse(DAY);
    var backoff =
        switch (failures) {
          case 0 -> MINUTE;
          case 1 -> Duration.ofMinutes(10);
          default -> Backoff.delay(HOUR, longest, failures - HOURLY_FAILURES);
        };
    var delay = clamp(retryAfter.orElse(backoff), backoff, Duration.ofDays(7));
    return certificate.withFailures(failures + 1).withNextTry(Optional.of(now.plus(delay)));
  }

  /// After the CA could not connect, while only some addresses of the name are silent. It may pick
  /// another one next time, so the first attempts follow after 1, 2, 4 and 8 minutes. That makes
  /// the five failures that Let's Encrypt allows in an hour.
  static Certificate afterSilentAddress(
      Certificate certificate, Optional<Duration> retryAfter, Instant now) {
    int failures = certificate.failures();
    var usual = afterRefusal(certificate, retryAfter, now);
    return failures < QUICK_RETRIES && retryAfter.isEmpty()
        ? usual.withNextTry(Optional.of(now.plus(Backoff.delay(MINUTE, HOUR, failures))))
        : usual;
  }

  /// Between two reads of an order that is being processed.
  static Duration orderPoll(Optional<Duration> retryAfter) {
    return clamp(retryAfter.orElse(Duration.ZERO), Duration.ofMillis(500), Duration.ofSeconds(10));
  }

  /// Between two requests for renewal information.
  static Duration renewalInfoPoll(Optional<Duration> retryAfter) {
    return clamp(retryAfter.orElse(Duration.ofHours(6)), MINUTE, DAY);
  }

  private static Duration clamp(Duration value, Duration min, Duration max) {
    return Duration.ofMillis(Math.clamp(value.toMillis(), min.toMillis(), max.toMillis()));
  }
}
