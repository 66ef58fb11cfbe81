package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import skep.core.canary.CanaryJudge;
import skep.core.canary.Trials;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress;
import skep.model.UrlCheck.UrlBaseline;
import skep.model.VisitorCounts;
import skep.text.GoDuration;

/// All that the leader has seen of a release. [ReleaseJudge] decides by nothing else.
///
/// @param services those that get a new version and keep running
/// @param timeout for the first good response of a URL
/// @param startedAt when the newest task got ready, a canary ends, or all services ran
/// @param isRolledOut whether all services run, so that only the verdict is missing
public record ReleaseEvidence(
    ReleaseKind kind,
    List<ServiceEvidence> services,
    List<UrlEvidence> urls,
    Duration timeout,
    Instant startedAt,
    boolean isRolledOut,
    Instant now) {

  /// No doubt lasts beyond this time.
  Instant end() {
    return startedAt.plus(timeout).plus(Trials.DOUBT_TIME);
  }

  /// Whether the release changes the service of the URL.
  boolean changes(UrlEvidence url) {
    return services.stream().anyMatch(it -> it.name().equals(url.target().service()));
  }

  boolean canReturn() {
    return services.stream().anyMatch(ServiceEvidence::canReturn);
  }

  /// The service of the URL, if chance has divided its visitors.
  Optional<ServiceEvidence> sides(UrlEvidence url) {
    return services.stream()
        .filter(it -> it.name().equals(url.target().service()) && it.sides().total() > 0)
        .findFirst();
  }

  /// Whether the URL may be failing only because the application is still starting. A lasting
  /// failure or a closed connection rules that out. So does any status from a task that has
  /// responded well before, if the task depends on nothing that the release has changed.
  boolean mayBeStarting(UrlEvidence url) {
    return !url.probes().trouble(0).isEmpty()
        && now.isBefore(Collections.min(List.of(url.since(), startedAt)).plus(timeout))
        && url.lastBad()
            .filter(reply -> !reply.isLasting() && !(reply instanceof ProbeReply.Closed))
            .filter(reply -> !(url.isAlone() && reply instanceof ProbeReply.Status))
            .isPresent();
  }

  /// What a release does to the versions that run.
  public enum ReleaseKind {
    CHANGE,
    /// It changes nothing, and the versions are judged again.
    REPETITION,
    ROLLBACK
  }

  /// One service of the release.
  ///
  /// @param observedAt the end of its observation; empty while its first new task is on its way
  /// @param sides the requests of its old and its new tasks, between which chance has chosen
  /// @param oldWaiting further requests of the old tasks, which have no response yet
  /// @param canary present while one is open
  /// @param canReturn whether old tasks run, to which skep may go back
  /// @param returnsLate whether skep may go back to the previous version without old tasks
  public record ServiceEvidence(
      String name,
      Optional<Instant> observedAt,
      CanaryCounts sides,
      long oldWaiting,
      Optional<CanaryProgress> canary,
      boolean canReturn,
      boolean returnsLate,
      Optional<Instant> doubtedUntil) {

    /// The counts that decide. A request that hangs fails later than one that is refused, so the
    /// new version fails only if it would also after the failure of all that the old tasks keep
    /// waiting.
    public CanaryCounts judgedSides() {
      var visitors = sides.visitors(percent());
      if (!CanaryJudge.fails(visitors)) {
        return sides;
      }
      long shares = oldWaiting * visitors.shares() / (visitors.failed() + visitors.oldFailed());
      var atWorst = visitors.plus(new VisitorCounts(0, 0, oldWaiting, shares));
      return CanaryJudge.fails(atWorst) ? sides : sides.withVisitors(Optional.of(atWorst));
    }

    /// The new version's share of the visitors.
    public int percent() {
      return canary
          .map(it -> it.rule().percent())
          .orElse((int) (100 * sides.requests() / Math.max(1, sides.total())));
    }
  }

  /// What else can cause the failures of a URL.
  public enum Interference {
    NONE,
    /// A dependency is down, a host is missing, or a part of the release is still starting.
    OUTAGE,
    /// Old tasks that failed before the release still get requests.
    OLD_TASKS
  }

  /// One URL of the project.
  ///
  /// @param isRequired false if it only must not get worse
  /// @param isAlone whether the release changes the URL's service and no other
  /// @param since when the leader began to ask the new version, or an interference ended
  /// @param wasDown whether it gave no good response before the release, and none from the old
  ///   tasks since
  /// @param mayHaveBeenDown whether its earlier state is unknown: no request got a good response,
  ///   and one that was sent before the release failed only after the release had stopped a task
  /// @param before the leader's requests before any new task started
  /// @param old those to the old tasks of the URL's service since then
  /// @param probes those to the new version, from its first good response on
  /// @param lastBad the new version's latest reply that was not good
  /// @param isPending whether a reply is missing that would have come from a sound task
  /// @param silentSince when the newest task got ready that has given no good response
  /// @param visits the route's counters; empty if `skep.compose.compare` turns them off
  /// @param hasVisitors whether any request was counted since the new version began
  /// @param takenPort see [UrlTargets#takenPort]
  public record UrlEvidence(
      UrlTarget target,
      boolean isRequired,
      boolean isAlone,
      UrlBaseline baseline,
      Interference interference,
      Instant since,
      boolean wasDown,
      boolean mayHaveBeenDown,
      UrlSample before,
      UrlSample old,
      UrlSample probes,
      Optional<ProbeReply> lastBad,
      boolean isPending,
      Optional<Instant> silentSince,
      Optional<UrlSample> visits,
      boolean hasVisitors,
      Optional<String> takenPort) {

    /// Whether the URL does not count, because it has never worked and need not.
    boolean isExcused() {
      return probes.isEmpty()
          && !before.hasGoodResponse()
          && !old.hasGoodResponse()
          && !baseline.isFailing()
          && !baseline.hasWorked()
          && (!isRequired || lastBad.filter(target::isNoUrl).isPresent());
    }

    /// The baseline for the releases after one that has failed the leader's requests.
    UrlBaseline failingProbes() {
      boolean hasWorked =
          before.hasGoodResponse()
              || old.hasGoodResponse()
              || (baseline.hasWorked() && !baseline.wasDown());
      return baseline
          .withFailsProbes(true)
          .withHasWorked(hasWorked)
          .withFailure(lastBad.map(ProbeReply::text));
    }

    UrlBaseline failingVisitors() {
      return baseline.withFailsVisitors(true);
    }

    /// Whether it was down before the release, and the new version has not changed that.
    boolean isStillDown() {
      return wasDown && probes.isEmpty() && baseline.failure().isPresent();
    }

    String lastBadText() {
      return lastBad.map(ProbeReply::text).orElse("");
    }

    String waitingText() {
      return lastBad.isEmpty()
          ? ""
          : "waiting for %s to answer: %s".formatted(target.service(), lastBadText());
    }

    String timeoutText(Duration timeout) {
      return "%s runs, but %s does not work after %s: %s"
          .formatted(target.service(), target.name(), GoDuration.format(timeout), lastBadText());
    }

    String worseThanOldText(String what) {
      return "%s works with the old tasks, but not with the new version: %s"
          .formatted(target.name(), what);
    }
  }
}
