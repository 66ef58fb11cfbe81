package skep.core.urls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.deployments.Deployments;
import skep.core.reconcile.World;
import skep.core.requests.SampleDeploys;
import skep.core.store.StoredObjects;
import skep.core.urls.RouteRegression.RouteTrend;
import skep.ingress.table.RouteOutcomes;
import skep.ingress.table.RouteOutcomes.Outcome;
import skep.model.ClusterObject;
import skep.model.RouteSpec.Match;
import skep.model.ServiceMode;

/// A route's requests before and after a deployment whose versions never serve together.
final class RouteRegressionTest {
  private static final Match MATCH = new Match("a.test", "/");

  /// Each number is the failures among 20 requests in 2 s; -1: no request.
  @ParameterizedTest
  @CsvSource({
    "0, 20, 20, Regressed, 2",
    "0, 0, 0, Fine, 0",
    "4, 4, 4, Fine, 0",
    "0, 20, 0, Fine, 4",
    "20, 20, 20, Fine, 0",
    "-1, 20, 20, Fine, 0"
  })
  void only_a_route_that_was_well_and_keeps_failing_fails_the_deployment(
      int before, int atStart, int later, String finding, int waits) {
    var world = new World().nodes("n1");
    world.put(StoredObjects.cluster());
    var labels = Map.of(ClusterObject.STACK_LABEL, "shop", "skep.route.a.test", "80/http");
    var web = World.spec("shop_web", ServiceMode.replicated(1)).withLabels(new TreeMap<>(labels));
    world.ask(SampleDeploys.of("shop", List.of(), List.of(), List.of(), List.of(web), false));
    var state = world.run().state();
    var deployment = Deployments.of(state, "shop").getLast();
    var now = world.now();
    var outcomes =
        before < 0 ? RouteOutcomes.NONE : RouteOutcomes.NONE.with(new Outcome(now, 20, before));
    var regression = new RouteRegression(Map.of(MATCH, outcomes), now);

    RouteTrend found;
    int reports = 0;
    do {
      now = now.plusSeconds(reports == 0 ? 10 : 2);
      outcomes = outcomes.with(new Outcome(now, 20, reports++ == 0 ? atStart : later));
      found = regression.judge(state, deployment, Map.of(MATCH, outcomes), now);
    } while (found instanceof RouteTrend.InDoubt);

    assertThat(found.getClass().getSimpleName()).isEqualTo(finding);
    assertThat(reports - 1).isEqualTo(waits);
  }
}
