package skep.core.urls;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import skep.core.canary.CanaryJudge;
import skep.ingress.table.RouteOutcomes;
import skep.model.UrlCheck.UrlBaseline;

/// The baseline of a route, for the verdict of a release and for blame.
///
/// 1. The baseline is how the route usually responded under the good release, or how its newest
///    requests still fail, if that is worse.
/// 2. An outage that has ended is no part of it: neither a period that is clearly worse than the
///    median, nor anything before a recovery.
/// 3. A small burst, as when somebody reloads a broken page, excuses a number of failures.
public final class UsualErrors {
  /// Fewer failures in one period may all be those of one page load.
  private static final int BURST_FAILURES = 3;

  /// A burst of up to so many failures may be one visitor on a broken page. More are an outage.
  private static final int VISIT_FAILURES = 20;

  /// The next visitor of that page may reload it so many times as often.
  private static final int VISIT_FACTOR = 2;

  /// A route has recovered only if its share of failures has fallen by this factor, because the mix
  /// of pages varies.
  private static final int RECOVERY_FACTOR = 2;

  /// A baseline with more requests proves enough by its failures alone.
  private static final int SMALL_BASELINE_REQUESTS = 40;

  private static final RouteOutcomes.Outcome NONE = new RouteOutcomes.Outcome(Instant.EPOCH, 0, 0);

  private UsualErrors() {}

  /// From the leader's counters of the last minutes. A request whose client has left in vain counts
  /// as failed, so that a release may turn a hang into an error.
  ///
  /// @param since when the release that serves got its verdict. A window that may have earlier
  ///   requests is left out, because the errors of a start or of a failed release would dominate so
  ///   few windows. A window has the time of its first report, which is later than its requests
  public static RouteOutcomes.Outcome of(RouteOutcomes counters, Instant since, Instant now) {
    if (counters.isExpired(now)) {
      return NONE;
    }
    var reports = counters.reports().reversed().stream().map(UsualErrors::withAbandoned).toList();
    var newest = sinceRecovery(reports, 0);
    var windows =
        counters.windows().windows().reversed().stream()
            .filter(it -> !it.time().isBefore(since.plus(ReleaseJudge.REPORT_TIME)))
            .map(UsualErrors::withAbandoned)
            .toList();
    return of(withoutEndedOutages(windows, newest), since, newest);
  }

  /// Leaves out each window of an outage that has ended. The outage may have begun or ended in the
  /// windows next to it, so these are left out too if they are worse than the newest requests.
  private static List<RouteOutcomes.Outcome> withoutEndedOutages(
      List<RouteOutcomes.Outcome> windows, RouteOutcomes.Outcome newest) {
    var kept = new ArrayList<RouteOutcomes.Outcome>();
    for (int i = 0; i < windows.size(); i++) {
      boolean isNearOutage =
          windows.subList(Math.max(0, i - 1), Math.min(windows.size(), i + 2)).stream()
              .anyMatch(it -> it.failed() > VISIT_FAILURES && recovery(it, newest) > 0);
      if (!isNearOutage || share(windows.get(i)) <= share(newest)) {
        kept.add(windows.get(i));
      }
    }
    return kept;
  }

  /// The baseline from longer periods and from the newest requests, which alone show a recovery or
  /// an outage of the last seconds.
  public static RouteOutcomes.Outcome of(
      List<RouteOutcomes.Outcome> periods, Instant since, RouteOutcomes.Outcome newest) {
    return either(newest, unlessEnded(usual(periods, since), newest));
  }

  /// The sum of the usual periods. The median period alone would have too few requests for a
  /// comparison, and on a quiet route no failure at all.
  ///
  /// @param periods oldest first, each with the time of its beginning
  /// @param since when the good release began
  private static RouteOutcomes.Outcome usual(List<RouteOutcomes.Outcome> periods, Instant since) {
    int earlier = (int) periods.stream().filter(it -> it.time().isBefore(since)).count();
    var own = periods.subList(Math.max(0, earlier - 1), periods.size());
    var median = median(own);
    var usual =
        own.stream().filter(it -> it.failed() <= VISIT_FAILURES || !areExceeded(median, it));
    return sinceRecovery(usual.toList(), VISIT_FAILURES);
  }

  /// The worse of two results, which may have requests in common. The one with fewer requests can
  /// prove less, so it counts as worse only by more than stray errors and one standard deviation.
  static RouteOutcomes.Outcome either(RouteOutcomes.Outcome one, RouteOutcomes.Outcome other) {
    if (one.requests() < other.requests()) {
      return either(other, one);
    }
    double expected = share(one) * other.requests();
    double deviation = Math.sqrt(expected * (1 - share(one)));
    return other.failed() >= BURST_FAILURES && other.failed() > expected + deviation ? other : one;
  }

  /// Returns `later` if it shows that `earlier` was an outage that has ended, and else `earlier`.
  public static RouteOutcomes.Outcome unlessEnded(
      RouteOutcomes.Outcome earlier, RouteOutcomes.Outcome later) {
    return recovery(earlier, later) > 0 ? later : earlier;
  }

  public static RouteOutcomes.Outcome of(UrlBaseline stored) {
    return new RouteOutcomes.Outcome(Instant.EPOCH, stored.requests(), stored.failed());
  }

  /// Without enough requests on both sides, it is false.
  public static boolean areExceeded(RouteOutcomes.Outcome usual, RouteOutcomes.Outcome now) {
    return CanaryJudge.fails(new UrlSample(List.of(now)).against(usual.requests(), usual.failed()));
  }

  /// Whether the baseline is small, and failures have clearly risen to more than twice its share.
  /// Unlike [#areExceeded], this test also weighs good requests. Its error grows each time it is
  /// computed, so it is only for the end of a wait.
  static boolean exceedSmallBaseline(RouteOutcomes.Outcome usual, UrlSample now) {
    return usual.requests() <= SMALL_BASELINE_REQUESTS && recovery(sum(now.outcomes()), usual) > 0;
  }

  /// Whether the earlier failures are few enough for a small burst, and the current ones are at
  /// most [#VISIT_FACTOR] times as many.
  public static boolean areRepeated(long earlier, long now) {
    return earlier >= BURST_FAILURES && earlier <= VISIT_FAILURES && now <= VISIT_FACTOR * earlier;
  }

  /// All requests, with the share of failures of the median period. Each period weighs as much as
  /// its requests.
  private static RouteOutcomes.Outcome median(List<RouteOutcomes.Outcome> periods) {
    long all = sum(periods).requests();
    long seen = 0;
    for (var it :
        periods.stream().sorted(Comparator.comparingDouble(UsualErrors::share)).toList()) {
      seen += it.requests();
      if (2 * seen >= all) {
        return new RouteOutcomes.Outcome(it.time(), all, Math.round(all * share(it)));
      }
    }
    return NONE;
  }

  /// The sum of the periods after the last recovery, or of all.
  ///
  /// @param kept a recovery counts only if more than this many failures precede it
  private static RouteOutcomes.Outcome sinceRecovery(
      List<RouteOutcomes.Outcome> periods, int kept) {
    var all = sum(periods);
    var before = NONE;
    double clearest = 0;
    int from = 0;
    for (int i = 1; i < periods.size(); i++) {
      before = before.plus(periods.get(i - 1));
      var after =
          new RouteOutcomes.Outcome(
              all.time(), all.requests() - before.requests(), all.failed() - before.failed());
      if (before.failed() > kept && recovery(before, after) > clearest) {
        clearest = recovery(before, after);
        from = i;
      }
    }
    return from == 0 ? all : sinceRecovery(periods.subList(from, periods.size()), kept);
  }

  /// Positive if failures have clearly become rarer: a likelihood-ratio test for a change point.
  /// [CanaryJudge] weighs only failures, so it cannot see that in a few good requests.
  private static double recovery(RouteOutcomes.Outcome before, RouteOutcomes.Outcome after) {
    double ratio = logLikelihood(before) + logLikelihood(after) - logLikelihood(before.plus(after));
    return RECOVERY_FACTOR * share(after) < share(before) ? ratio - Math.log(CanaryJudge.PROOF) : 0;
  }

  private static double logLikelihood(RouteOutcomes.Outcome period) {
    double share = share(period);
    long good = period.requests() - period.failed();
    return share == 0 || good <= 0
        ? 0
        : period.failed() * Math.log(share) + good * Math.log1p(-share);
  }

  private static double share(RouteOutcomes.Outcome period) {
    return (double) period.failed() / Math.max(1, period.requests());
  }

  private static RouteOutcomes.Outcome sum(List<RouteOutcomes.Outcome> periods) {
    return periods.stream().reduce(NONE, RouteOutcomes.Outcome::plus);
  }

  /// A task may still respond to a client that has left, so `requests` may include the abandoned
  /// ones.
  private static RouteOutcomes.Outcome withAbandoned(RouteOutcomes.Outcome period) {
    long failed = period.failed() + period.abandoned();
    return new RouteOutcomes.Outcome(period.time(), Math.max(period.requests(), failed), failed);
  }
}
