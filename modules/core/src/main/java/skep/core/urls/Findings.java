package skep.core.urls;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.urls.ProbeRequest.PathKind;
import skep.core.urls.ReleaseDecision.WaitCause;
import skep.core.urls.ReleaseDecision.WaitUntil;
import skep.core.urls.ReleaseDecision.Worse;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.model.RolloutLabels;

/// The faults and waits that the rules of [ReleaseJudge] have found in one look at a release.
final class Findings {
  private final ReleaseEvidence release;
  private final List<WaitUntil> waits = new ArrayList<>();
  private final List<Worse> faults = new ArrayList<>();

  Findings(ReleaseEvidence release) {
    this.release = release;
  }

  /// The first fault, or else the most important wait.
  Optional<ReleaseDecision> decision() {
    var order = Comparator.comparing(WaitUntil::cause).thenComparing(it -> it.reason().isEmpty());
    return Stream.<ReleaseDecision>concat(faults.stream(), waits.stream().min(order).stream())
        .findFirst();
  }

  /// @return false if the time is over
  boolean await(WaitCause cause, String service, Instant until, String reason) {
    return release.now().isBefore(until) && waits.add(new WaitUntil(cause, service, until, reason));
  }

  /// No wait for a URL lasts beyond the release's [ReleaseEvidence#end].
  ///
  /// @return false if the time is over
  boolean await(UrlEvidence url, Instant until, String reason) {
    var end = Collections.min(List.of(until, release.end()));
    return await(WaitCause.URL, url.target().service(), end, reason);
  }

  void add(Worse fault) {
    faults.add(fault);
  }

  /// The new version has given no good response at the URL.
  void neverResponded(UrlEvidence url, String reason, boolean takesBack) {
    var hint = probeHint(url, "--timeout waits longer; ");
    add(
        new Worse(
            url.target().service(), reason, hint, Optional.of(url.failingProbes()), takesBack));
  }

  /// The URL has failed the leader's requests.
  void failsProbes(UrlEvidence url, String reason) {
    var hint = probeHint(url, "");
    add(new Worse(url.target().service(), reason, hint, Optional.of(url.failingProbes()), true));
  }

  /// @param ifStarting the advice to add if the application may still be starting
  private static String probeHint(UrlEvidence url, String ifStarting) {
    var target = url.target();
    var request = target.request();
    return url.lastBad().map(reply -> reply.hint(target.port())).orElse("")
        + (url.lastBad().filter(ProbeReply::isLasting).isPresent() ? "" : ifStarting)
        + (request.kind() == PathKind.LABELLED
            ? "the label %s on %s demands a status below 400 for %s"
                .formatted(RolloutLabels.CHECK_URL, target.service(), request.path())
            : switchHint(RolloutLabels.CHECK_URL, target.service())
                + ", or with a path checks that instead");
  }

  /// The URL has failed its visitors.
  void failsVisitors(UrlEvidence url, String reason) {
    var service = url.target().service();
    var hint = switchHint(RolloutLabels.COMPARE, service);
    add(new Worse(service, reason, hint, Optional.of(url.failingVisitors()), true));
  }

  static String switchHint(String label, String service) {
    return "the label %s=false on %s turns this check off".formatted(label, service);
  }
}
