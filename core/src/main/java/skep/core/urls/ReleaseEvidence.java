package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress;
import skep.model.UrlCheck.UrlBaseline;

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
  /// @param canary present while one is open
  /// @param canReturn whether old tasks run, to which skep may go back
  public record ServiceEvidence(
      String name,
      Optional<Instant> observedAt,
      CanaryCounts sides,
      Optional<CanaryProgress> canary,
      boolean canReturn,
      Optional<Instant> doubtedUntil) {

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
    /// A dependency is down, or a part of the release is still starting.
    OUTAGE,
    /// Old tasks that failed before the release still get requests.
    OLD_TASKS
  }

  /// One URL of the project.
  ///
  /// @param isRequired false if it only must not get worse
  /// @param isAlone whether the release changes the URL's service and no other
  /// @param since when the leader began to ask the new version, or an interference ended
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
  }
}
