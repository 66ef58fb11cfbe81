package skep.ingress.table;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.spec.ErrorThreshold;

/// A time in which a route keeps failing more than stray requests. Each node tracks its own and
/// tells a new leader, so that an election does not restart it.
///
/// @param requests a moving sum over about the last 60 requests, or the last seconds of a busy
///   route
/// @param failed how many of these have failed
public record ErrorSpell(Instant since, Instant lastFailure, double requests, double failed) {
  private static final int SPAN_REQUESTS = 60;

  /// A larger share is a problem at once, and a smaller one when it has lasted.
  private static final double CLEAR_PERCENT = 10;

  private static final Duration LASTING = Duration.ofMinutes(1);

  /// A spell as a node sends it. It has ages, because clocks may differ.
  @Json
  public record SpellReport(
      @Json.Property("AgeMs") long ageMillis,
      @Json.Property("LastFailureMs") long lastFailureMillis,
      @Json.Property("Requests") long requests,
      @Json.Property("Failed") long failed) {}

  /// The spell after the newest report; empty if it has ended or none has begun.
  ///
  /// @param latest the sum of the latest reports, with `newest`
  static Optional<ErrorSpell> after(
      Optional<ErrorSpell> before, RouteOutcomes.Outcome newest, RouteOutcomes.Outcome latest) {
    if (latest.failed() == 0 && latest.requests() >= RouteOutcomes.ENOUGH_REQUESTS) {
      return Optional.empty();
    }
    var now = newest.time();
    var fresh = new ErrorSpell(now, now, latest.requests() - newest.requests(), 0);
    var old = before.filter(spell -> !spell.isExpired(now)).orElse(fresh);
    double kept = 1 - (double) newest.requests() / Math.max(SPAN_REQUESTS, latest.requests());
    var next =
        new ErrorSpell(
            old.since,
            newest.failed() > 0 ? now : old.lastFailure,
            old.requests * kept + newest.requests(),
            old.failed * kept + newest.failed());
    return Optional.of(next).filter(spell -> spell.isAbove(ErrorThreshold.DEFAULT_PERCENT));
  }

  static ErrorSpell of(SpellReport report, Instant now) {
    return new ErrorSpell(
        now.minusMillis(report.ageMillis()),
        now.minusMillis(report.lastFailureMillis()),
        report.requests(),
        report.failed());
  }

  public SpellReport report(Instant now) {
    return new SpellReport(
        Duration.between(since, now).toMillis(),
        Duration.between(lastFailure, now).toMillis(),
        Math.round(requests),
        Math.round(failed));
  }

  ErrorSpell plus(ErrorSpell other) {
    return new ErrorSpell(
        since.isBefore(other.since) ? since : other.since,
        lastFailure.isAfter(other.lastFailure) ? lastFailure : other.lastFailure,
        requests + other.requests,
        failed + other.failed);
  }

  boolean isExpired(Instant now) {
    return lastFailure.plus(RouteOutcomes.MAX_AGE).isBefore(now);
  }

  private boolean isAbove(double percent) {
    return failed * 100 > requests * percent;
  }

  /// Its requests, if their share of failures makes the route a problem.
  Optional<RouteOutcomes.Outcome> failure(Instant now, double thresholdPercent) {
    boolean hasLasted = !now.isBefore(since.plus(LASTING));
    var sum = new RouteOutcomes.Outcome(since, Math.round(requests), Math.round(failed));
    return !isExpired(now)
            && sum.failed() >= RouteOutcomes.MIN_FAILURES
            && isAbove(Math.max(thresholdPercent, hasLasted ? 0 : CLEAR_PERCENT))
        ? Optional.of(sum)
        : Optional.empty();
  }
}
