package skep.core.urls;

import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.text.GoDuration;

/// Each new task must give one good response at the URL in time.
record EveryTaskRule(ReleaseEvidence release, UrlEvidence url, Findings findings) {
  /// If the old tasks failed this share, some of them had the fault too, as on a host that cannot
  /// reach a dependency.
  private static final double SHARED_FAULT = 0.1;

  void apply() {
    if (url.silentSince().isEmpty()) {
      return;
    }
    var deadline = url.silentSince().get().plus(release.timeout());
    if (release.now().isBefore(deadline)) {
      findings.await(url, deadline, url.waitingText());
    } else if (url.baseline().failsProbes()
        || Math.max(url.before().share(), url.old().share()) < SHARED_FAULT) {
      var target = url.target();
      var timeout = GoDuration.format(release.timeout());
      findings.failsProbes(
          url,
          "%s does not work with every new task of %s after %s: %s"
              .formatted(target.name(), target.service(), timeout, url.lastBadText()));
    }
  }
}
