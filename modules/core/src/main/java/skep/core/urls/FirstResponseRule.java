package skep.core.urls;

import java.time.Duration;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.ServiceEvidence;
import skep.core.urls.ReleaseEvidence.UrlEvidence;

/// The new version must give one good response at the URL in time.
record FirstResponseRule(ReleaseEvidence release, UrlEvidence url, Findings findings) {
  /// So many good responses in a row show that the old tasks work, and are no lucky ones.
  private static final int OLD_GOOD_RESPONSES = 3;

  /// A new version's timeout is divided by this if the old version works and the new one's failure
  /// is lasting ([ProbeReply#isLasting]). Such a version is unlikely to be still starting.
  static final int ERROR_TIMEOUT_DIVISOR = 6;

  void apply() {
    if (url.isExcused()) {
      if (url.isPending() && url.lastBad().isPresent()) {
        findings.await(url, release.end(), "");
      }
    } else if (url.lastBad().isEmpty() || !(release.isRolledOut() || release.canReturn())) {
      findings.await(url, release.end(), "");
    } else {
      var reply = url.lastBad().get();
      var from = release.isRolledOut() ? release.startedAt() : url.since();
      if (!findings.await(url, from.plus(timeout(reply)), url.waitingText())) {
        fail(reply);
      }
    }
  }

  private void fail(ProbeReply reply) {
    var reason = url.timeoutText(timeout(reply));
    if (oldTasksWork()) {
      findings.neverResponded(url, url.worseThanOldText(reply.text()), true);
    } else if (url.mayHaveBeenDown()) {
      findings.neverResponded(url, reason + "; skep cannot tell whether it worked before", false);
    } else {
      findings.neverResponded(url, reason, !url.baseline().isFailing());
    }
  }

  private boolean oldTasksWork() {
    var latest = url.old().last(OLD_GOOD_RESPONSES);
    return latest.requests() == OLD_GOOD_RESPONSES && latest.failed() == 0;
  }

  /// Whether the URL worked until the release, nothing else has disturbed it since, and all
  /// services can return to their previous version. Visitors get the failures until they do.
  private boolean endsOutage() {
    return url.before().hasGoodResponse()
        && url.interference() == Interference.NONE
        && !url.since().isAfter(release.startedAt())
        && !release.services().isEmpty()
        && release.services().stream().allMatch(ServiceEvidence::returnsLate);
  }

  private Duration timeout(ProbeReply reply) {
    return (oldTasksWork() || endsOutage()) && reply.isLasting()
        ? release.timeout().dividedBy(ERROR_TIMEOUT_DIVISOR)
        : release.timeout();
  }
}
