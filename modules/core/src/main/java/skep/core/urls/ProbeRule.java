package skep.core.urls;

import java.time.Duration;
import skep.core.canary.CanaryJudge;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.UrlEvidence;

/// The new version must not fail clearly more of the leader's requests than the old one.
record ProbeRule(ReleaseEvidence release, UrlEvidence url, Findings findings) {
  /// The requests that a URL without failures needs. They take a second, so they delay nothing.
  private static final int REQUESTS_MIN = 4;

  /// After this time, two requests are enough, so that a slow URL does not delay the release.
  private static final Duration SLOW = Duration.ofSeconds(3);

  /// The requests that a URL needs once it has failed. They fit into the usual observation.
  private static final int REQUESTS_IN_DOUBT = 16;

  /// The latest requests by which lasting failures are judged.
  private static final int REQUESTS_JUDGED = 30;

  /// A version that fails half of its requests has fewer failures among [#REQUESTS_JUDGED] once in
  /// 30,000 times.
  private static final int FAILURES_MIN = 5;

  /// Up to this much above the usual share, failures may be stray errors, and delay nothing.
  private static final double STRAY_SHARE = 0.1;

  /// From this much above the usual share on, lasting failures are too many for chance.
  private static final double WORSE_SHARE = 0.2;

  void apply() {
    if (url.isPending() || !hasEnoughRequests()) {
      findings.await(url, release.end(), "");
    }
    var trouble = url.probes().trouble(0);
    if (trouble.isEmpty()) {
      return;
    }
    var old = url.old().since(trouble.start());
    if (CanaryJudge.fails(trouble.against(old.requests(), old.failed()))) {
      findings.failsProbes(url, url.worseThanOldText(counts(trouble)));
    }
    // Once all services run the new version, no later evidence would correct a success.
    boolean awaitsOldTasks = url.interference() == Interference.OLD_TASKS && !release.isRolledOut();
    double usual = usualShare(old);
    if (trouble.share() > usual + STRAY_SHARE && !awaitsOldTasks) {
      judgeLasting(trouble, usual);
    }
  }

  private boolean hasEnoughRequests() {
    var probes = url.probes();
    if (isInDoubt()) {
      return probes.requests() >= REQUESTS_IN_DOUBT;
    }
    boolean isSlow = probes.requests() > 1 && !release.now().isBefore(probes.start().plus(SLOW));
    return probes.requests() >= REQUESTS_MIN || isSlow;
  }

  private boolean isInDoubt() {
    // Behind an unchanged front, the first good responses may all come from old tasks.
    boolean isMixed = release.canReturn() && !release.changes(url);
    return url.baseline().failsProbes()
        || url.probes().failed() > 0
        || url.lastBad().filter(reply -> isMixed || reply.isLasting()).isPresent();
  }

  /// The old tasks excuse nothing if they are a failed release. Those that may depend on another
  /// service of the release count only while they fail as they did before it.
  private double usualShare(UrlSample old) {
    var earlier = url.before();
    double before = url.baseline().isFailing() ? 0 : earlier.share();
    boolean isAsBefore =
        before > 0 && !CanaryJudge.fails(old.against(earlier.requests(), earlier.failed()));
    return (url.isAlone() || isAsBefore) && !url.baseline().failsProbes()
        ? Math.max(before, old.share())
        : before;
  }

  private void judgeLasting(UrlSample trouble, double usual) {
    var lasting = trouble.since(trouble.start().plus(ReleaseJudge.GRACE)).last(REQUESTS_JUDGED);
    boolean isDue = url.interference() != Interference.OUTAGE && !release.mayBeStarting(url);
    if (isDue && lasting.failed() >= FAILURES_MIN && lasting.share() >= usual + WORSE_SHARE) {
      var reason = "%s does not work: %s".formatted(url.target().name(), counts(trouble));
      findings.failsProbes(url, reason);
    } else if (!isDue || lasting.requests() < REQUESTS_JUDGED) {
      findings.await(url, release.end(), trouble.failed() > 1 ? url.waitingText() : "");
    }
  }

  private String counts(UrlSample trouble) {
    return "%d of %d requests failed: %s"
        .formatted(trouble.failed(), trouble.requests(), url.lastBadText());
  }
}
