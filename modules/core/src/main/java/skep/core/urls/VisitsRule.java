package skep.core.urls;

import java.time.Instant;
import skep.core.canary.CanaryJudge;
import skep.core.canary.Trials;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.ReleaseKind;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.model.VisitorCounts;

/// A route whose versions do not serve side by side must not fail clearly more visitors than under
/// the last good release.
///
/// @param visits the route's counters. They are no random sample, so [SidesRule] overrules this
///   rule, unless the old side is a failed release
record VisitsRule(ReleaseEvidence release, UrlEvidence url, UrlSample visits, Findings findings) {
  /// Any route may fail this share of its requests, because stray errors are common.
  private static final double STRAY_SHARE = 0.04;

  /// The baseline's share may grow by this factor, because the mix of pages varies.
  private static final double DRIFT = 1.25;

  /// Fewer failures may all be those of one page load.
  private static final int FAILURES_MIN = 3;

  /// After a release that failed its visitors, already a second failure is no accident.
  private static final int FAILURES_MIN_AFTER_FAILURE = 2;

  /// The requests that show that such a release is cured: a few visitors' pages.
  private static final int REQUESTS_OF_CURE = 20;

  /// With fewer good requests, the repetition of such a release has shown nothing new.
  private static final int GOOD_REQUESTS_OF_REPETITION = 5;

  void apply() {
    if (url.interference() == Interference.OLD_TASKS
        || (release.sides(url).isPresent() && !url.baseline().failsVisitors())) {
      return;
    }
    if (mustProveCure() && visits.requests() < REQUESTS_OF_CURE) {
      awaitCure();
    }
    var trouble = visits.trouble(limit());
    if (isDoubtful(trouble)) {
      judgeLasting(trouble);
    }
  }

  private boolean mustProveCure() {
    return url.baseline().failsVisitors() && release.kind() != ReleaseKind.ROLLBACK;
  }

  private void awaitCure() {
    if (!await(url.since().plus(Trials.DOUBT_TIME))
        && release.kind() == ReleaseKind.REPETITION
        && visits.requests() - visits.failed() < GOOD_REQUESTS_OF_REPETITION) {
      var reason = " has failed its visitors before, and too few came to show a change";
      findings.failsVisitors(url, url.target().name() + reason);
    }
  }

  /// The share of failures that is usual.
  private double limit() {
    return STRAY_SHARE + DRIFT * url.baseline().failed() / Math.max(1, url.baseline().requests());
  }

  private boolean isDoubtful(UrlSample trouble) {
    return trouble.share() > limit()
        && (mustProveCure()
            ? trouble.failed() >= FAILURES_MIN_AFTER_FAILURE
            : trouble.failed() >= FAILURES_MIN && CanaryJudge.isDoubtful(againstBaseline(trouble)));
  }

  private void judgeLasting(UrlSample trouble) {
    var lasting = trouble.since(trouble.start().plus(ReleaseJudge.GRACE));
    boolean isDue = url.interference() == Interference.NONE && !release.mayBeStarting(url);
    boolean isOpen = await(isDue ? trouble.start().plus(Trials.DOUBT_TIME) : release.end());
    boolean failsAtEnd =
        mustProveCure() || UsualErrors.exceedSmallBaseline(UsualErrors.of(url.baseline()), trouble);
    boolean isProven = CanaryJudge.fails(againstBaseline(trouble)) || (failsAtEnd && !isOpen);
    boolean isNew = !UsualErrors.areRepeated(url.baseline().failed(), trouble.failed());
    if (isProven && !isNew) {
      // Failures are a burst only if they end. On a quiet route they need longer to outgrow one.
      await(trouble.lastFailure().plus(ReleaseJudge.GRACE));
    }
    if (isDue
        && isProven
        && isNew
        && lasting.failed() >= FAILURES_MIN
        && lasting.share() > limit()) {
      findings.failsVisitors(
          url,
          "%s fails its visitors: %d of %d requests failed, and %d of %d with the last good release"
              .formatted(
                  url.target().name(),
                  trouble.failed(),
                  trouble.requests(),
                  url.baseline().failed(),
                  url.baseline().requests()));
    }
  }

  private VisitorCounts againstBaseline(UrlSample trouble) {
    return trouble.against(url.baseline().requests(), url.baseline().failed());
  }

  private boolean await(Instant until) {
    return findings.await(url, until, "waiting for more visitors of " + url.target().name());
  }
}
