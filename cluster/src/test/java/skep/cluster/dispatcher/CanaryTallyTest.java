package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.core.reconcile.World;
import skep.ingress.table.CanaryReport;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryRule;
import skep.model.ClusterObject.Version;
import skep.model.Service;

final class CanaryTallyTest {
  private final World world = new World().service("web", 1);
  private final Service web = world.state().services().values().iterator().next();
  private final CanaryTally tally = new CanaryTally();

  private CanaryReport report(long requests) {
    return new CanaryReport(web.id(), web.specVersion(), new CanaryCounts(requests, 0, 0, 0));
  }

  @Test
  void it_adds_the_routes_of_the_last_report_of_each_node_while_the_canary_is_open() {
    world.put(Canary.begun(web, CanaryRule.parse("2m"), world.now()));
    var outdated = new CanaryReport(web.id(), new Version(99), report(1_000).counts());

    tally.take(world.state(), "n1", List.of(report(1), report(2)));
    tally.take(world.state(), "n2", List.of(report(100), outdated));
    tally.take(world.state(), "n1", List.of(report(10), report(20)));
    assertThat(tally.sums(world.state())).containsExactly(report(130));

    world.remove(Canary.KIND, web.id());
    assertThat(tally.sums(world.state())).isEmpty();
  }
}
