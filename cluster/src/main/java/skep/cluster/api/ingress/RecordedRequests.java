package skep.cluster.api.ingress;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import skep.cluster.stats.StatsQueries;
import skep.cluster.stats.StatsStore;
import skep.cluster.stats.SwarmRecord;
import skep.core.deployments.GoodRelease;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.RouteOutcomes;
import skep.model.RouteSpec.Match;
import skep.protocol.model.SeriesKind;

/// Reads from a manager's stored statistics how failing routes did under their last good release.
/// Any thread may call it.
public final class RecordedRequests {
  private static final System.Logger LOG = System.getLogger(RecordedRequests.class.getName());

  /// Even a quiet site has some requests in this time.
  private static final Duration RANGE = Duration.ofDays(1);

  /// Requests for the routes wait for a read, so older hours are left out after this time.
  private static final Duration READ_TIME = Duration.ofMillis(500);

  /// The last minutes of a release arrive after its end, so a result is read again after this time.
  private static final Duration KEPT = Duration.ofMinutes(1);

  private final StatsStore store;
  private final Executor reader;
  private final Map<Question, Read> reads = new ConcurrentHashMap<>();

  private record Question(Match route, GoodRelease release) {}

  private record Read(Instant at, CompletableFuture<List<RouteOutcomes.Outcome>> minutes) {}

  /// @param reader may block
  public RecordedRequests(StatsStore store, Executor reader) {
    this.store = store;
    this.reader = reader;
  }

  /// Completes at once unless a route has begun to fail, or its result has expired.
  public CompletableFuture<IngressFacts> addTo(
      IngressFacts facts, ClusterState state, Instant now) {
    reads.values().removeIf(read -> Duration.between(read.at(), now).abs().compareTo(KEPT) > 0);
    var failing =
        facts.outcomes().entrySet().stream()
            .filter(it -> it.getValue().shownFailure(Instant.MIN, now, 0).isPresent())
            .map(Map.Entry::getKey)
            .toList();
    var minutes = new TreeMap<Match, CompletableFuture<List<RouteOutcomes.Outcome>>>();
    for (var route : failing.isEmpty() ? List.<HttpRoute>of() : IngressRouter.wantedRoutes(state)) {
      if (failing.contains(route.match())) {
        state
            .service(route.serviceId())
            .flatMap(service -> GoodRelease.before(state, service))
            .ifPresent(release ->
                minutes.put(route.match(), minutes(new Question(route.match(), release), now)));
      }
    }
    return CompletableFuture.allOf(minutes.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> {
          var recorded = new TreeMap<Match, List<RouteOutcomes.Outcome>>();
          minutes.forEach((route, read) -> recorded.put(route, read.join()));
          return new IngressFacts(facts.version(), facts.nodes(), facts.outcomes(), recorded);
        });
  }

  private CompletableFuture<List<RouteOutcomes.Outcome>> minutes(Question question, Instant now) {
    return reads
        .computeIfAbsent(
            question,
            _ -> new Read(now, CompletableFuture.supplyAsync(() -> read(question, now), reader)))
        .minutes();
  }

  /// The minute in which the release was left has requests of its successor, and is left out.
  private List<RouteOutcomes.Outcome> read(Question question, Instant now) {
    var name = question.route().toString();
    var until = question.release().until().truncatedTo(ChronoUnit.MINUTES);
    var from = Collections.max(List.of(question.release().from(), until.minus(RANGE)));
    long deadline = System.nanoTime() + READ_TIME.toNanos();
    try {
      return new StatsQueries(store, now, SwarmRecord.RecordedProblem::problem)
              .history(
                  name,
                  from,
                  until,
                  (int) RANGE.toMinutes(),
                  List.of(),
                  () -> System.nanoTime() - deadline > 0)
              .find(SeriesKind.ROUTE, name)
              .stream()
              .flatMap(series -> series.points().stream())
              .map(it ->
                  new RouteOutcomes.Outcome(
                      it.time(), it.requests().orElse(0L), it.errors().orElse(0L)))
              .toList();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot read the recorded requests of " + name, e);
      return List.of();
    }
  }
}
