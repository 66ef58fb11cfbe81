package skep.core.canary;

import java.util.Arrays;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.VisitorCounts;

/// Decides whether a new version fails clearly more visitors than the old tasks.
///
/// Chance chooses each visitor's version. So if both are equally good, a visitor that fails is one
/// of the new version's with the probability of its share, whatever the visitors send and whenever
/// a database fails. The evidence is the likelihood ratio against that hypothesis, averaged over
/// several risk ratios (a mixture sequential probability ratio test). By Ville's inequality, it
/// ever reaches N for at most one of N good versions, however often it is computed.
///
/// Fisher's test on requests would be misled by one client's repeated requests, and its error would
/// grow each time it is computed.
public final class CanaryJudge {
  private static final double[] RISK_RATIOS = {2, 8, 64};

  /// It takes 4 failed visitors against none at a share of 10 %, and 11 at 50 %.
  public static final double PROOF = 500;

  /// From here on, a version that has not failed has not passed either.
  private static final double SUSPICION = 5;

  /// Low, because an update has only a few seconds of requests, and failures that both versions
  /// share dilute their evidence. Versions that fail equally often stay below it.
  private static final double DOUBT = 0.5;

  private static final double DOUBT_END = 0.05;
  private static final int FAILURES_MIN = 3;

  private CanaryJudge() {}

  public static boolean fails(VisitorCounts visitors) {
    return visitors.failed() >= FAILURES_MIN && evidence(visitors) >= PROOF;
  }

  /// Whether more requests may well show that the new version fails.
  public static boolean isDoubtful(VisitorCounts visitors) {
    return visitors.failed() >= FAILURES_MIN && evidence(visitors) >= DOUBT;
  }

  /// Whether a doubt goes on. The evidence of a few seconds swings widely.
  public static boolean staysDoubtful(VisitorCounts visitors) {
    return visitors.failed() >= FAILURES_MIN && evidence(visitors) >= DOUBT_END;
  }

  /// With the mean share in place of each visitor's own, this is a lower bound, because the
  /// logarithm is concave.
  private static double evidence(VisitorCounts visitors) {
    long all = visitors.failed() + visitors.oldFailed();
    double share = visitors.shares() / 100.0 / all;
    return Arrays.stream(RISK_RATIOS)
        .map(ratio ->
            Math.exp(visitors.failed() * Math.log(ratio) - all * Math.log1p(share * (ratio - 1))))
        .average()
        .orElseThrow();
  }

  /// What the counts say so far. The visitors are too few if the new version could have failed half
  /// of its own, and the old tasks none, without being taken back.
  ///
  /// @param percent the new version's share
  public static CanaryOutcome outcome(CanaryCounts counts, int percent) {
    var visitors = counts.visitors(percent);
    if (fails(visitors)) {
      return CanaryOutcome.FAILED;
    }
    long half = visitors.drawn() / 2;
    boolean areEnough =
        counts.oldRequests() > 0 && fails(new VisitorCounts(0, half, 0, half * percent));
    boolean isSuspect = visitors.failed() >= FAILURES_MIN && evidence(visitors) >= SUSPICION;
    return areEnough && !isSuspect ? CanaryOutcome.PASSED : CanaryOutcome.TOO_FEW_REQUESTS;
  }
}
