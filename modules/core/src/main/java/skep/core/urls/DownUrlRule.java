package skep.core.urls;

import java.time.Instant;
import skep.core.urls.ReleaseEvidence.UrlEvidence;

/// A URL that was already down takes nothing back, and fails the release only if that has changed
/// the URL's service, repeats a release that failed there, or follows one that broke it.
record DownUrlRule(ReleaseEvidence release, UrlEvidence url, Findings findings) {
  /// The old tasks stay for this fraction of the timeout, so that [SidesRule] can compare the other
  /// pages. [UrlWatch#admits] gives the new tasks visitors after half of that time at the latest.
  private static final int COMPARISON_DIVISOR = FirstResponseRule.ERROR_TIMEOUT_DIVISOR / 2;

  void apply() {
    boolean isChanged = release.changes(url);
    if (!release.isRolledOut()) {
      // Old tasks behind an unchanged front do its URL no good, and may hide a fix.
      if (isChanged && release.canReturn()) {
        var time = release.timeout().dividedBy(COMPARISON_DIVISOR);
        findings.await(url, url.since().plus(time), url.waitingText());
      }
    } else if (isChanged || (url.baseline().isFailing() && !isOthersOutage())) {
      awaitRecovery(isChanged ? url.since() : release.startedAt());
    } else if (url.lastBad().isEmpty()) {
      // The requests begin again when the old tasks have gone, and the next may show a fix.
      findings.await(url, release.startedAt().plus(ReleaseJudge.REPORT_TIME), "");
    }
  }

  /// Whether no release has broken the URL, and this one repeats none that failed there.
  private boolean isOthersOutage() {
    return url.baseline().wasDown() && release.kind() != ReleaseEvidence.ReleaseKind.REPETITION;
  }

  private void awaitRecovery(Instant since) {
    if (url.lastBad().isEmpty()) {
      findings.await(url, release.end(), "");
    } else if (!findings.await(url, since.plus(release.timeout()), url.waitingText())) {
      var reason = url.timeoutText(release.timeout()) + ", and was down before this release too";
      findings.neverResponded(url, reason, false);
    }
  }
}
