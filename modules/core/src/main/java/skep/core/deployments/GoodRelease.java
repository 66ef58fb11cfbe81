package skep.core.deployments;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.revisions.BadReleases;
import skep.core.store.ClusterState;
import skep.core.urls.UsualErrors;
import skep.ingress.table.RouteOutcomes;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.UrlCheck.UrlBaseline;

/// The time of the last good release before the one that a service runs. Outside a project, it is
/// the time before the service's last update.
public record GoodRelease(String stack, Instant from, Instant until) {

  /// Failures this early in a release may be responses that were cut when the old tasks stopped.
  private static final Duration HANDOVER = Duration.ofMinutes(2);

  /// Empty if there is no release to blame.
  public static Optional<GoodRelease> before(ClusterState state, Service service) {
    if (service.stack().isEmpty()) {
      return service
          .updateStatus()
          .flatMap(UpdateStatus::startedAt)
          .map(start -> new GoodRelease("", service.createdAt(), start));
    }
    return BadReleases.suspect(state, service.stack())
        .map(it -> new GoodRelease(it.stack(), it.goodFrom(), it.since()));
  }

  /// Whether a route fails clearly more often than under this release, and than just before the
  /// newest one.
  ///
  /// @param failure the requests that make the route a problem
  /// @param recorded the route's stored minutes of this time
  public boolean isExceeded(
      ClusterState state,
      String url,
      RouteOutcomes.Outcome failure,
      List<RouteOutcomes.Outcome> recorded) {
    var baseline =
        Deployments.of(state, stack).reversed().stream()
            .filter(it -> it.changesServices() && it.endedAt().orElse(Instant.MAX).isAfter(until))
            .findFirst()
            .flatMap(it -> DownUrls.baseline(it, url));
    var latest = baseline.map(UsualErrors::of).orElse(new RouteOutcomes.Outcome(until, 0, 0));
    var usual = UsualErrors.of(recorded, from, latest);
    // A page that always fails may get only one visitor a day, so a burst of any age counts.
    var bursts =
        Stream.concat(
            Stream.of(latest),
            recorded.stream().filter(it -> !it.time().isBefore(from.plus(HANDOVER))));
    return baseline.filter(UrlBaseline::wasDown).isEmpty()
        && UsualErrors.areExceeded(usual, failure)
        && bursts.noneMatch(it -> UsualErrors.areRepeated(it.failed(), failure.failed()));
  }
}
