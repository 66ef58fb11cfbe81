package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.canary.CanaryJudge;
import skep.core.canary.Trials;
import skep.core.urls.ReleaseDecision.WaitCause;
import skep.core.urls.ReleaseDecision.WaitUntil;
import skep.core.urls.ReleaseDecision.Worse;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.ReleaseKind;
import skep.core.urls.ReleaseEvidence.ServiceEvidence;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.core.urls.WebPorts.Expectation;
import skep.model.RolloutLabels;
import skep.model.UrlCheck.UrlBaseline;
import skep.text.GoDuration;

/// Decides whether a release is worse for the project's visitors than the last good one.
///
/// Where the old and the new tasks are asked at the same time, [CanaryJudge] compares them. Other
/// failures count only if they last, because a dependency may restart at any time.
public final class ReleaseJudge {
  /// Failures that end within this time are not blamed on the release.
  private static final Duration GRACE = Duration.ofSeconds(10);

  /// The good responses that a URL needs; a slow one needs two.
  private static final int PROBES_MIN = 4;

  private static final Duration SLOW = Duration.ofSeconds(3);

  /// The requests that a URL needs once it has failed.
  private static final int ENOUGH = 20;

  /// A version that fails half of its requests has fewer than [#FAILURES] among these once in
  /// 30,000 times.
  private static final int PROBES_JUDGED = 30;

  private static final int FAILURES = 5;

  /// For the last reports of the nodes.
  private static final Duration REPORT_TIME = Duration.ofSeconds(4);

  private final ReleaseEvidence release;
  private final Instant now;

  /// No doubt lasts beyond this time.
  private final Instant end;

  private final List<WaitUntil> waits = new ArrayList<>();
  private final List<Worse> faults = new ArrayList<>();

  private ReleaseJudge(ReleaseEvidence release) {
    this.release = release;
    this.now = release.now();
    this.end = release.startedAt().plus(release.timeout()).plus(Trials.DOUBT_TIME);
  }

  public static ReleaseDecision decide(ReleaseEvidence release) {
    return new ReleaseJudge(release).decide();
  }

  private ReleaseDecision decide() {
    release.services().forEach(this::compareSides);
    if (!release.isRolledOut()) {
      release.services().forEach(this::observe);
    }
    for (var url : release.urls()) {
      if (url.probes().isEmpty()) {
        awaitResponse(url);
      } else {
        judgeProbes(url);
        url.visits().ifPresent(visits -> judgeVisits(url, visits));
      }
    }
    if (!faults.isEmpty()) {
      return faults.getFirst();
    }
    if (!waits.isEmpty()) {
      return Collections.min(
          waits, Comparator.comparing(WaitUntil::cause).thenComparing(it -> it.reason().isEmpty()));
    }
    return release.isRolledOut() ? conclude() : new ReleaseDecision.Proceed();
  }

  /// A node's report of a taken port may be out of date, so the next one decides.
  private ReleaseDecision conclude() {
    var reportedAt = release.startedAt().plus(REPORT_TIME);
    for (var url : release.urls()) {
      if (url.takenPort().isPresent() && url.isRequired() && !url.isExcused()) {
        return now.isBefore(reportedAt)
            ? new WaitUntil(WaitCause.URL, url.target().service(), reportedAt, "")
            : new ReleaseDecision.PortTaken(url.takenPort().get());
      }
    }
    return new ReleaseDecision.Succeeded(summary());
  }

  private void compareSides(ServiceEvidence service) {
    var visitors = service.sides().visitors(service.percent());
    var name = service.name();
    if (CanaryJudge.fails(visitors)) {
      var busiest =
          release.urls().stream()
              .filter(url -> url.target().service().equals(name))
              .max(Comparator.comparingLong(url -> url.visits().orElse(UrlSample.NONE).requests()));
      var subject =
          release.services().size() > 1 ? "the new version of " + name : "the new version";
      var hint = label(RolloutLabels.COMPARE, name);
      var baseline = busiest.map(url -> failing(url, true));
      faults.add(new Worse(name, service.sides().failureText(subject), hint, baseline, true));
    }
    boolean isDoubted =
        service.doubtedUntil().isPresent()
            ? CanaryJudge.staysDoubtful(visitors)
            : CanaryJudge.isDoubtful(visitors);
    if (isDoubted && service.canReturn() && service.canary().isEmpty()) {
      var until = earlier(service.doubtedUntil().orElse(Instant.MAX), now.plus(Trials.DOUBT_TIME));
      await(WaitCause.COMPARISON, name, until, name + " seems to fail more requests than before");
    }
  }

  private void observe(ServiceEvidence service) {
    var name = service.name();
    if (service.observedAt().isEmpty()) {
      var until = release.startedAt().plus(release.timeout());
      await(WaitCause.SERVICE, name, until, "its old tasks stay until %s runs".formatted(name));
    } else if (service.canary().isPresent()) {
      var until = service.observedAt().get().plus(GRACE);
      await(WaitCause.SERVICE, name, until, "its old tasks stay for the canary of " + name);
    } else {
      await(WaitCause.OBSERVATION, name, service.observedAt().get(), "");
    }
  }

  /// The new version has given no good response at this URL.
  private void awaitResponse(UrlEvidence url) {
    var target = url.target();
    boolean wasDown = !url.before().isEmpty() && !url.before().hasGoodResponse();
    if (wasDown && !isChanged(url) && !release.isRolledOut()) {
      // The old tasks do this URL no good, and may hide a fix behind it.
      return;
    }
    boolean isDue = release.isRolledOut() || canReturn();
    if (url.lastBad().isEmpty() || !isDue || url.isExcused()) {
      if (!url.isExcused() || (url.isPending() && url.lastBad().isPresent())) {
        await(url, end, "");
      }
      return;
    }
    var reply = url.lastBad().get();
    boolean oldWorks = url.old().requests() >= 3 && url.old().last(3).failed() == 0;
    // A version that responds with 500 is unlikely to be starting.
    var timeout = oldWorks && isError(reply) ? release.timeout().dividedBy(6) : release.timeout();
    var from = release.isRolledOut() ? release.startedAt() : url.since();
    if (await(url, from.plus(timeout), waiting(url))) {
      return;
    }
    var reason =
        oldWorks
            ? worseThanOld(url, reply.text())
            : "%s runs, but %s does not work after %s: %s"
                .formatted(
                    target.service(), target.name(), GoDuration.format(timeout), reply.text());
    var listen =
        reply instanceof ProbeReply.NoConnection
            ? "it must listen on port %d of all addresses (0.0.0.0); ".formatted(target.port())
            : "";
    var hint =
        listen + "--timeout waits longer; " + label(RolloutLabels.CHECK_URL, target.service());
    var baseline = Optional.of(failing(url, false));
    faults.add(
        new Worse(
            target.service(), reason, hint, baseline, oldWorks || !url.baseline().isFailing()));
  }

  private void judgeProbes(UrlEvidence url) {
    var probes = url.probes();
    var trouble = probes.trouble(0);
    url.silentSince().ifPresent(since -> awaitTask(url, since));
    boolean isSlow = probes.requests() > 1 && !now.isBefore(probes.start().plus(SLOW));
    // Behind an unchanged front, the first good responses may all come from old tasks.
    boolean isMixed = canReturn() && !isChanged(url);
    boolean isSuspect = url.lastBad().filter(reply -> isMixed || isError(reply)).isPresent();
    boolean hasEnough =
        (url.baseline().failsProbes() || probes.failed() > 0 || isSuspect)
            ? probes.requests() >= ENOUGH - PROBES_MIN
            : probes.requests() >= PROBES_MIN || isSlow;
    if (url.isPending() || !hasEnough) {
      await(url, end, "");
    }
    if (trouble.isEmpty()) {
      return;
    }
    var old = url.old().since(trouble.start());
    var counts =
        "%d of %d requests failed: %s"
            .formatted(trouble.failed(), trouble.requests(), lastBad(url));
    if (CanaryJudge.fails(trouble.against(old.requests(), old.failed()))) {
      fail(url, worseThanOld(url, counts), false);
    }
    // The old tasks excuse nothing if they are a failed release, or may depend on another service
    // that the release has changed.
    double before = url.baseline().isFailing() ? 0 : url.before().share();
    boolean oldCounts = url.isAlone() && !url.baseline().failsProbes();
    double usual = Math.max(before, oldCounts ? old.share() : 0);
    // Once all services run the new version, no later evidence would correct a success.
    boolean awaitsOldTasks = url.interference() == Interference.OLD_TASKS && !release.isRolledOut();
    if (trouble.share() <= usual + 0.1 || awaitsOldTasks) {
      return;
    }
    var lasting = trouble.since(trouble.start().plus(GRACE)).last(PROBES_JUDGED);
    var target = url.target();
    boolean isDue = url.interference() != Interference.OUTAGE && !mayBeStarting(url);
    if (isDue && lasting.failed() >= FAILURES && lasting.share() >= usual + 0.2) {
      fail(url, "%s does not work: %s".formatted(target.name(), counts), false);
    } else if (!isDue || lasting.requests() < PROBES_JUDGED) {
      await(url, end, trouble.failed() > 1 ? waiting(url) : "");
    }
  }

  /// Other tasks of the new version respond well, but one has not. That is the release's fault,
  /// unless a share of the old tasks failed too, as on a host that cannot reach a dependency.
  private void awaitTask(UrlEvidence url, Instant since) {
    var deadline = since.plus(release.timeout());
    if (now.isBefore(deadline)) {
      await(url, deadline, waiting(url));
    } else if (url.baseline().failsProbes()
        || Math.max(url.before().share(), url.old().share()) < 0.1) {
      var target = url.target();
      fail(
          url,
          "%s does not work with every new task of %s after %s: %s"
              .formatted(
                  target.name(),
                  target.service(),
                  GoDuration.format(release.timeout()),
                  lastBad(url)),
          false);
    }
  }

  /// Only status 500 and a closed connection are no signs of a start. Any status is none if it
  /// comes from a task that has responded well, and depends on nothing that the release has
  /// changed.
  private boolean mayBeStarting(UrlEvidence url) {
    return !url.probes().trouble(0).isEmpty()
        && now.isBefore(earlier(url.since(), release.startedAt()).plus(release.timeout()))
        && url.lastBad()
            .filter(reply -> !isError(reply) && !(reply instanceof ProbeReply.Closed))
            .filter(reply -> !(url.isAlone() && reply instanceof ProbeReply.Status))
            .isPresent();
  }

  /// Compares the route's counters with the baseline. These are no random sample, so a comparison
  /// of both sides overrules them, unless the old side is a failed release.
  private void judgeVisits(UrlEvidence url, UrlSample visits) {
    var baseline = url.baseline();
    if (url.interference() == Interference.OLD_TASKS
        || (sides(url).isPresent() && !baseline.failsVisitors())) {
      return;
    }
    double limit = 0.04 + 1.25 * baseline.failed() / Math.max(1, baseline.requests());
    var trouble = visits.trouble(limit);
    boolean mustProve = baseline.failsVisitors() && release.kind() != ReleaseKind.ROLLBACK;
    var name = url.target().name();
    var doubt = "waiting for more visitors of " + name;
    if (mustProve
        && visits.requests() < ENOUGH
        && !await(url, url.since().plus(Trials.DOUBT_TIME), doubt)
        && release.kind() == ReleaseKind.REPETITION
        && visits.requests() - visits.failed() < FAILURES) {
      fail(url, name + " has failed its visitors before, and too few came to show a change", true);
    }
    if (trouble.failed() < (mustProve ? 2 : 3)
        || trouble.share() <= limit
        || !(mustProve
            || CanaryJudge.isDoubtful(trouble.against(baseline.requests(), baseline.failed())))) {
      return;
    }
    var lasting = trouble.since(trouble.start().plus(GRACE));
    boolean isDue = url.interference() == Interference.NONE && !mayBeStarting(url);
    boolean isOpen = await(url, isDue ? trouble.start().plus(Trials.DOUBT_TIME) : end, doubt);
    boolean isProven =
        CanaryJudge.fails(trouble.against(baseline.requests(), baseline.failed()))
            || (mustProve && !isOpen);
    if (isDue && isProven && lasting.failed() >= 3 && lasting.share() > limit) {
      fail(
          url,
          "%s fails its visitors: %d of %d requests failed, and %d of %d with the last good release"
              .formatted(
                  name,
                  trouble.failed(),
                  trouble.requests(),
                  baseline.failed(),
                  baseline.requests()),
          true);
    }
  }

  /// The service of the URL, if chance has divided its visitors.
  private Optional<ServiceEvidence> sides(UrlEvidence url) {
    return release.services().stream()
        .filter(it -> it.name().equals(url.target().service()) && it.sides().total() > 0)
        .findFirst();
  }

  /// Whether the release changes the service of the URL.
  private boolean isChanged(UrlEvidence url) {
    return release.services().stream().anyMatch(it -> it.name().equals(url.target().service()));
  }

  private boolean canReturn() {
    return release.services().stream().anyMatch(ServiceEvidence::canReturn);
  }

  private String summary() {
    var urls =
        release.urls().stream()
            .filter(url -> !url.probes().isEmpty() && url.takenPort().isEmpty())
            .toList();
    if (urls.isEmpty()) {
      return "";
    }
    var answered = urls.size() > 1 ? "its URLs answered" : "its URL answered";
    var compared = urls.stream().flatMap(url -> sides(url).stream()).distinct().toList();
    var counted =
        urls.stream()
            .filter(url -> sides(url).isEmpty())
            .flatMap(url -> url.visits().stream())
            .toList();
    long requests =
        compared.stream().mapToLong(it -> it.sides().requests()).sum()
            + counted.stream().mapToLong(UrlSample::requests).sum();
    long failed =
        compared.stream().mapToLong(it -> it.sides().failed()).sum()
            + counted.stream().mapToLong(UrlSample::failed).sum();
    if (requests > 0) {
      return failed < requests
          ? "%s, and so did %d of %d requests".formatted(answered, requests - failed, requests)
          : "%s, but 0 of %d requests did".formatted(answered, requests);
    }
    var routes = urls.stream().filter(url -> url.target().expected() == Expectation.ROUTE).toList();
    if (routes.isEmpty()) {
      return answered + "; skep does not see the requests of a published port";
    }
    boolean isQuiet =
        compared.isEmpty()
            && routes.stream()
                .noneMatch(url -> url.hasVisitors() || now.isBefore(url.since().plus(REPORT_TIME)));
    return isQuiet ? answered + "; no visitors came" : answered;
  }

  private boolean await(UrlEvidence url, Instant until, String reason) {
    return await(WaitCause.URL, url.target().service(), earlier(until, end), reason);
  }

  /// @return false if the time is over
  private boolean await(WaitCause cause, String service, Instant until, String reason) {
    return now.isBefore(until) && waits.add(new WaitUntil(cause, service, until, reason));
  }

  private void fail(UrlEvidence url, String reason, boolean byVisitors) {
    var service = url.target().service();
    var hint = label(byVisitors ? RolloutLabels.COMPARE : RolloutLabels.CHECK_URL, service);
    faults.add(new Worse(service, reason, hint, Optional.of(failing(url, byVisitors)), true));
  }

  private static UrlBaseline failing(UrlEvidence url, boolean byVisitors) {
    var known = url.baseline();
    return new UrlBaseline(
        known.url(),
        known.requests(),
        known.failed(),
        known.failsProbes() || !byVisitors,
        known.failsVisitors() || byVisitors,
        known.hasWorked());
  }

  private static String label(String key, String service) {
    return "the label %s=false on %s turns this check off".formatted(key, service);
  }

  private static String worseThanOld(UrlEvidence url, String what) {
    return "%s works with the old tasks, but not with the new version: %s"
        .formatted(url.target().name(), what);
  }

  private static String waiting(UrlEvidence url) {
    return url.lastBad()
        .map(
            reply -> "waiting for %s to answer: %s".formatted(url.target().service(), reply.text()))
        .orElse("");
  }

  private static String lastBad(UrlEvidence url) {
    return url.lastBad().map(ProbeReply::text).orElse("");
  }

  private static boolean isError(ProbeReply reply) {
    return reply instanceof ProbeReply.Status(int code, _) && code == 500;
  }

  private static Instant earlier(Instant one, Instant other) {
    return one.isBefore(other) ? one : other;
  }
}
