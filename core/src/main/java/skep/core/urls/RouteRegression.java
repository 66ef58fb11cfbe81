package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.RouteOutcomes;
import skep.model.Deployment;
import skep.model.RolloutLabels;
import skep.model.RouteSpec.Match;

/// Compares the visitors' requests before and after one deployment. That is all the evidence there
/// is if old and new tasks never serve together. It adds a wait only while a route seems to fail.
public final class RouteRegression {
  /// Lets each node report twice what it has served since the URL worked.
  private static final Duration DOUBT = Duration.ofSeconds(7);

  /// A report may still have requests from before.
  private static final Duration REPORT_PERIOD = Duration.ofSeconds(2);

  private static final int REQUESTS_MIN = 5;

  private final Instant start;

  /// The routes that have had requests before the deployment, and have failed few.
  private final List<Match> calm;

  private Optional<Instant> doubtedAt = Optional.empty();

  /// What the requests show so far.
  public sealed interface RouteTrend {
    record Fine() implements RouteTrend {}

    record InDoubt() implements RouteTrend {}

    record Regressed(String why) implements RouteTrend {}
  }

  /// @param outcomes at the start of the deployment
  public RouteRegression(Map<Match, RouteOutcomes> outcomes, Instant now) {
    this.start = now;
    this.calm =
        outcomes.entrySet().stream()
            .filter(route -> !route.getValue().isExpired(now) && isCalm(route.getValue().reports()))
            .map(Map.Entry::getKey)
            .toList();
  }

  private static boolean isCalm(List<RouteOutcomes.Outcome> reports) {
    long requests = reports.stream().mapToLong(RouteOutcomes.Outcome::requests).sum();
    return requests >= REQUESTS_MIN
        && 4 * reports.stream().mapToLong(RouteOutcomes.Outcome::failed).sum() < requests;
  }

  /// Call it once the deployment's URLs work, because errors before that may be part of the start.
  public RouteTrend judge(
      ClusterState state, Deployment deployment, Map<Match, RouteOutcomes> outcomes, Instant now) {
    var since = doubtedAt.map(time -> time.plus(REPORT_PERIOD)).orElse(start);
    var failure =
        IngressRouter.httpRoutes(state).stream()
            .filter(
                route ->
                    calm.contains(route.spec().match()) && isCompared(state, deployment, route))
            .flatMap(route -> failure(route, outcomes, since, now).stream())
            .findFirst();
    if (doubtedAt.isEmpty()) {
      doubtedAt = failure.map(_ -> now);
    } else if (failure.isPresent()) {
      return new RouteTrend.Regressed(failure.get());
    }
    return doubtedAt.filter(time -> time.plus(DOUBT).isAfter(now)).isPresent()
        ? new RouteTrend.InDoubt()
        : new RouteTrend.Fine();
  }

  private static boolean isCompared(ClusterState state, Deployment deployment, HttpRoute route) {
    return route.maintenance().isEmpty()
        && state
            .service(route.serviceId())
            .filter(service -> service.stack().equals(deployment.stack()))
            .filter(service -> RolloutLabels.compares(service.labels()))
            .isPresent();
  }

  /// Only a majority of failures counts, whatever the route's threshold is.
  private static Optional<String> failure(
      HttpRoute route, Map<Match, RouteOutcomes> outcomes, Instant since, Instant now) {
    var match = route.spec().match();
    return outcomes
        .getOrDefault(match, RouteOutcomes.NONE)
        .failure(since, now, 50)
        .map(
            sum ->
                "%s has begun to fail its visitors: %d of the last %d requests failed"
                    .formatted(match, sum.failed(), sum.requests()));
  }
}
