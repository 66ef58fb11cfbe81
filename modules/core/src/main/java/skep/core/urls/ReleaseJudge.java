package skep.core.urls;

import java.time.Duration;
import java.util.Optional;
import skep.core.urls.ReleaseDecision.WaitCause;
import skep.core.urls.ReleaseDecision.WaitUntil;
import skep.core.urls.ReleaseEvidence.ServiceEvidence;

/// Decides whether a release is worse for the project's visitors than the last good one.
///
/// The rules for each service of the release:
///
/// 1. [SidesRule]: the new tasks must not fail clearly more visitors than the old tasks.
/// 2. [#observe]: the old tasks stay until the new version has been observed.
///
/// The rules for each URL of the project:
///
/// 3. [DownUrlRule]: a URL that was already down takes nothing back.
/// 4. [FirstResponseRule]: at any other, the new version must give one good response in time.
/// 5. [EveryTaskRule]: each new task must give one good response in time.
/// 6. [ProbeRule]: the new version must not fail clearly more of the leader's requests than the old
///    one.
/// 7. [VisitsRule]: a route whose versions do not serve side by side must not fail clearly more
///    visitors than under the last good release.
/// 8. [#takenPort]: no other program may have the URL's published port.
///
/// Rules 5 to 7 apply from the new version's first good response on.
///
/// A rule adds a fault or a wait to the [Findings]. The first fault decides, and without one the
/// most important wait does. A release with neither goes on, and succeeds once all services run.
public final class ReleaseJudge {
  /// Failures that end within this time are not the release's, because a dependency may restart at
  /// any time.
  static final Duration GRACE = Duration.ofSeconds(10);

  /// Nodes report every two seconds, so each has reported after this time.
  static final Duration REPORT_TIME = Duration.ofSeconds(4);

  private ReleaseJudge() {}

  public static ReleaseDecision decide(ReleaseEvidence release) {
    var findings = new Findings(release);
    release.services().forEach(service -> new SidesRule(release, service, findings).apply());
    if (!release.isRolledOut()) {
      release.services().forEach(service -> observe(release, service, findings));
    }
    for (var url : release.urls()) {
      if (url.probes().isEmpty() && url.wasDown() && !url.isExcused()) {
        new DownUrlRule(release, url, findings).apply();
      } else if (url.probes().isEmpty()) {
        new FirstResponseRule(release, url, findings).apply();
      } else {
        new EveryTaskRule(release, url, findings).apply();
        new ProbeRule(release, url, findings).apply();
        url.visits().ifPresent(visits -> new VisitsRule(release, url, visits, findings).apply());
      }
    }
    return findings.decision().orElseGet(() -> conclude(release));
  }

  private static ReleaseDecision conclude(ReleaseEvidence release) {
    if (!release.isRolledOut()) {
      return new ReleaseDecision.Proceed();
    }
    return takenPort(release)
        .orElseGet(() -> new ReleaseDecision.Succeeded(ReleaseSummary.of(release)));
  }

  /// The old tasks stay until the new version has been observed.
  private static void observe(ReleaseEvidence release, ServiceEvidence service, Findings findings) {
    var name = service.name();
    if (service.observedAt().isEmpty()) {
      var until = release.startedAt().plus(release.timeout());
      var reason = "its old tasks stay until %s runs".formatted(name);
      findings.await(WaitCause.SERVICE, name, until, reason);
    } else if (service.canary().isPresent()) {
      var until = service.observedAt().get().plus(GRACE);
      var reason = "its old tasks stay for the canary of " + name;
      findings.await(WaitCause.SERVICE, name, until, reason);
    } else {
      findings.await(WaitCause.OBSERVATION, name, service.observedAt().get(), "");
    }
  }

  /// No other program may have the URL's published port. A node's report of that may be out of
  /// date, so its next one decides.
  private static Optional<ReleaseDecision> takenPort(ReleaseEvidence release) {
    var reportedAt = release.startedAt().plus(REPORT_TIME);
    return release.urls().stream()
        .filter(url -> url.takenPort().isPresent() && url.isRequired() && !url.isExcused())
        .findFirst()
        .map(url ->
            release.now().isBefore(reportedAt)
                ? new WaitUntil(WaitCause.URL, url.target().service(), reportedAt, "")
                : new ReleaseDecision.PortTaken(url.takenPort().orElseThrow()));
  }
}
