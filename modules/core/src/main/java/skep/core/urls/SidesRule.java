package skep.core.urls;

import java.util.Comparator;
import java.util.Optional;
import skep.core.canary.CanaryJudge;
import skep.core.canary.Trials;
import skep.core.urls.ReleaseDecision.WaitCause;
import skep.core.urls.ReleaseDecision.Worse;
import skep.core.urls.ReleaseEvidence.ServiceEvidence;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.model.RolloutLabels;

/// The new tasks must not fail clearly more visitors than the old tasks.
record SidesRule(ReleaseEvidence release, ServiceEvidence service, Findings findings) {

  void apply() {
    var visitors = service.sides().visitors(service.percent());
    var name = service.name();
    if (CanaryJudge.fails(service.judgedSides().visitors(service.percent()))) {
      var subject =
          release.services().size() > 1 ? "the new version of " + name : "the new version";
      var hint = Findings.switchHint(RolloutLabels.COMPARE, name);
      var baseline = busiestUrl().map(UrlEvidence::failingVisitors);
      findings.add(new Worse(name, service.sides().failureText(subject), hint, baseline, true));
    }
    boolean isDoubted =
        service.doubtedUntil().isPresent()
            ? CanaryJudge.staysDoubtful(visitors)
            : CanaryJudge.isDoubtful(visitors);
    if (isDoubted && service.canReturn() && service.canary().isEmpty()) {
      var latest = release.now().plus(Trials.DOUBT_TIME);
      var until = service.doubtedUntil().filter(latest::isAfter).orElse(latest);
      var reason = name + " seems to fail more requests than before";
      findings.await(WaitCause.COMPARISON, name, until, reason);
    }
  }

  private Optional<UrlEvidence> busiestUrl() {
    return release.urls().stream()
        .filter(url -> url.target().service().equals(service.name()))
        .max(Comparator.comparingLong(url -> url.visits().orElse(UrlSample.NONE).requests()));
  }
}
