package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import skep.core.canary.CanaryJudge;
import skep.ingress.table.RouteOutcomes;

/// How often a route failed under a good release, and whether it fails clearly more often now.
///
/// Errors come in bursts, as when somebody reloads a broken page. An average would hide that a
/// burst is nothing new, so the worst period stands for the release if it had more than stray
/// errors.
public final class UsualErrors {
  /// Fewer failures in one period may all be those of one page load.
  private static final int BURST_FAILURES = 3;

  /// The share of errors in an older burst does not stand for the release, so that one outage does
  /// not excuse all errors for a day.
  private static final Duration BURST_AGE = Duration.ofHours(1);

  /// A burst of up to so many failures may be one visitor on a broken page. More are an outage.
  private static final int VISIT_FAILURES = 20;

  /// The next visitor of that page may reload it so many times as often.
  private static final int VISIT_FACTOR = 2;

  private UsualErrors() {}

  /// From the leader's counters of the last minutes. A request whose client has left in vain counts
  /// as failed, so that a release may turn a hang into an error.
  ///
  /// @param since when the release that serves got its verdict. A window that began earlier is left
  ///   out, because the errors of a start or of a failed release would dominate so few windows
  public static RouteOutcomes.Outcome of(RouteOutcomes counters, Instant since, Instant now) {
    if (counters.isExpired(now)) {
      return new RouteOutcomes.Outcome(now, 0, 0);
    }
    var latest = withAbandoned(sum(counters.reports()));
    var windows =
        counters.windows().windows().reversed().stream()
            .filter(it -> !it.time().isBefore(since))
            .map(UsualErrors::withAbandoned)
            .toList();
    return either(latest, of(windows, since, now));
  }

  /// @param periods oldest first, each with the time of its beginning
  /// @param since when the good release began. The period around that time may have errors of the
  ///   release before, so it counts only towards the average
  /// @param until when the good release was left
  public static RouteOutcomes.Outcome of(
      List<RouteOutcomes.Outcome> periods, Instant since, Instant until) {
    int earlier = (int) periods.stream().filter(it -> it.time().isBefore(since)).count();
    var all = sum(periods.subList(Math.max(0, earlier - 1), periods.size()));
    var own = periods.stream().skip(earlier).filter(it -> it.time().plus(BURST_AGE).isAfter(until));
    return worst(own, all);
  }

  /// Combines two results, which may have requests in common.
  public static RouteOutcomes.Outcome either(
      RouteOutcomes.Outcome one, RouteOutcomes.Outcome other) {
    return worst(Stream.of(one, other), one.requests() >= other.requests() ? one : other);
  }

  /// Without enough requests on both sides, it is false.
  public static boolean areExceeded(RouteOutcomes.Outcome usual, RouteOutcomes.Outcome now) {
    return CanaryJudge.fails(new UrlSample(List.of(now)).against(usual.requests(), usual.failed()));
  }

  /// Whether the good release had a small burst of about as many failures, however long ago. A page
  /// that always fails may get only one visitor a day.
  public static boolean areRepeated(
      List<RouteOutcomes.Outcome> periods, Instant since, RouteOutcomes.Outcome now) {
    return periods.stream()
        .filter(it -> !it.time().isBefore(since))
        .filter(it -> it.failed() >= BURST_FAILURES && it.failed() <= VISIT_FAILURES)
        .anyMatch(it -> now.failed() <= VISIT_FACTOR * it.failed());
  }

  private static RouteOutcomes.Outcome worst(
      Stream<RouteOutcomes.Outcome> periods, RouteOutcomes.Outcome average) {
    return Stream.concat(Stream.of(average), periods.filter(it -> it.failed() >= BURST_FAILURES))
        .max(Comparator.comparingDouble(it -> (double) it.failed() / Math.max(1, it.requests())))
        .orElseThrow();
  }

  private static RouteOutcomes.Outcome sum(List<RouteOutcomes.Outcome> periods) {
    return periods.stream()
        .reduce(new RouteOutcomes.Outcome(Instant.EPOCH, 0, 0), RouteOutcomes.Outcome::plus);
  }

  /// A task may still respond to a client that has left, so `requests` may include the abandoned
  /// ones.
  private static RouteOutcomes.Outcome withAbandoned(RouteOutcomes.Outcome period) {
    long failed = period.failed() + period.abandoned();
    return new RouteOutcomes.Outcome(period.time(), Math.max(period.requests(), failed), failed);
  }
}
