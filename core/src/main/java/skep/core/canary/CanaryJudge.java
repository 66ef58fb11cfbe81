package skep.core.canary;

import java.time.Duration;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.CanaryRule;

/// Decides whether a canary fails clearly more often than the old tasks.
///
/// It uses Fisher's exact test, because a sequential probability ratio test needs an assumed
/// failure rate. A canary of two minutes with a share of 10 % fails with about five failures
/// against none.
public final class CanaryJudge {
  /// The counts must not be judged more often: each look is another chance of a false alarm.
  public static final Duration LOOK_PERIOD = Duration.ofMillis(250);

  /// The most that all looks together may take back of the good versions.
  private static final double FALSE_ALARMS = 0.01;

  private static final int FAILURES_MIN = 3;

  /// With millions of requests, even a trivial difference is significant.
  private static final double ODDS_RATIO_MIN = 1.5;

  private CanaryJudge() {}

  /// Bonferroni's correction divides the false alarms among the looks.
  public static boolean fails(CanaryRule rule, CanaryCounts counts) {
    double served = (double) (counts.requests() - counts.failed());
    double oldServed = (double) (counts.oldRequests() - counts.oldFailed());
    long looks = Math.max(1, rule.duration().dividedBy(LOOK_PERIOD));
    return counts.failed() >= FAILURES_MIN
        && counts.failed() * oldServed >= ODDS_RATIO_MIN * counts.oldFailed() * served
        && FisherExact.pValue(counts) < FALSE_ALARMS / looks;
  }

  /// The outcome of a canary that has lasted. Its requests are too few if it could have failed half
  /// of them, and the old tasks none, without being taken back.
  public static CanaryOutcome atEnd(CanaryRule rule, CanaryCounts counts) {
    var halfBroken =
        new CanaryCounts(counts.requests(), counts.requests() / 2, counts.oldRequests(), 0);
    return fails(rule, halfBroken) ? CanaryOutcome.PASSED : CanaryOutcome.TOO_FEW_REQUESTS;
  }
}
