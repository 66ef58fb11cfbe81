package skep.cluster.api.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.stats.SampleFrames;
import skep.cluster.stats.StatsFrame;
import skep.core.reconcile.World;
import skep.core.requests.SampleDeploys;
import skep.core.store.StoredObjects;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.RouteOutcomes;
import skep.ingress.table.RouteOutcomes.Outcome;
import skep.model.ClusterObject;
import skep.model.RouteSpec.Match;
import skep.model.ServiceMode;

final class RecordedRequestsTest {
  @Test
  void a_failing_route_gets_the_minutes_of_the_last_good_release_from_one_read(
      @TempDir Path directory) throws IOException {
    var world = new World().nodes("n1");
    world.put(StoredObjects.cluster());
    var labels = Map.of(ClusterObject.STACK_LABEL, "shop", "skep.route.shop.test", "80/http");
    var web = World.spec("shop_web", ServiceMode.replicated(1)).withLabels(new TreeMap<>(labels));
    long first = StatsFrame.minuteOf(world.now());
    for (var image : List.of("web:1", "web:2")) {
      var specs = List.of(web.withTaskTemplate(web.taskTemplate().withImage(image)));
      world.ask(SampleDeploys.of("shop", List.of(), List.of(), List.of(), specs, false));
      world.run().pass(Duration.ofSeconds(10));
      world.run().pass(Duration.ofMinutes(3));
    }
    var now = world.now();
    var store = SampleFrames.store(directory, InstantSource.fixed(now));
    for (int i = 0; i < 6; i++) {
      store.append(List.of(SampleFrames.node(first + i, "a", SampleFrames.route(100, 0, i))));
    }
    var reads = new AtomicInteger();
    var requests =
        new RecordedRequests(
            store,
            read -> {
              reads.incrementAndGet();
              read.run();
            });
    var route = new Match("shop.test", "/");
    Function<Integer, IngressFacts> withFailures =
        failed -> {
          var outcomes = RouteOutcomes.NONE.with(new Outcome(now, 20, failed));
          var facts = new IngressFacts(1, new TreeMap<>(), new TreeMap<>(Map.of(route, outcomes)));
          return requests.addTo(facts, world.state(), now).join();
        };

    assertThat(withFailures.apply(0).recorded()).isEmpty();
    assertThat(withFailures.apply(15).recorded().get(route))
        .extracting(Outcome::failed)
        .containsExactly(0L, 1L, 2L);
    assertThat(withFailures.apply(16).recorded()).containsKey(route);
    assertThat(reads).hasValue(1);
  }
}
