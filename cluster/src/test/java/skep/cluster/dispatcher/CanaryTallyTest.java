package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.canary.SideCounts;
import skep.core.reconcile.World;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.CanaryReport.FailedVisitor;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryRule;
import skep.model.ClusterObject.Version;
import skep.model.Service;
import skep.model.VisitorCounts;

final class CanaryTallyTest {
  private final World world = new World().nodes("n1", "n2").service("web", 1);
  private final Service web = world.state().services().values().iterator().next();
  private final CanaryTally tally = new CanaryTally();
  private final Instant end = world.now().plusSeconds(120);

  @BeforeEach
  void startCanary() {
    var canary = Canary.begun(web, CanaryRule.parse("2m"), world.now());
    world.put(canary.with(canary.progress().started(world.now()), world.now()));
  }

  private CanaryReport report(long requests, FailedVisitor... failed) {
    var counts =
        new CanaryCounts(
            requests, 0, 9 * requests, 0, Optional.of(new VisitorCounts(requests, 0, 0, 0)));
    return new CanaryReport(web.id(), web.specVersion(), counts, List.of(failed), 0);
  }

  private void take(String node, Instant at, CanaryReport... reports) {
    tally.take(world.state(), node, List.of(reports), at);
  }

  private SideCounts sum(Instant at) {
    return tally.sums(world.state(), _ -> true, at).getFirst();
  }

  @Test
  void it_adds_the_routes_of_the_last_report_of_each_node_while_the_canary_is_open() {
    var outdated =
        new CanaryReport(web.id(), new Version(99), report(1_000).counts(), List.of(), 0);

    take("n1", world.now(), report(1), report(2));
    take("n2", world.now(), report(100), outdated);
    take("n1", world.now(), report(10), report(20));
    assertThat(sum(world.now()).report()).isEqualTo(report(130));

    world.remove(Canary.KIND, web.id());
    assertThat(tally.sums(world.state(), _ -> true, world.now())).isEmpty();
  }

  @Test
  void a_visitor_that_several_nodes_and_routes_name_counts_once() {
    var client = new FailedVisitor(7, true, 10);

    take("n1", world.now(), report(9, client), report(9, client));
    take("n2", world.now(), report(9, client));

    assertThat(sum(world.now()).report().counts().visitors())
        .contains(new VisitorCounts(27, 1, 0, 10));
  }

  @Test
  void too_few_visitors_are_no_result_if_the_nodes_have_only_just_got_the_canary() {
    take("n1", world.now(), report(0));
    for (int second = 1; second <= 121; second += 2) {
      take("n1", end.plusSeconds(second), report(0));
      take("n2", end.plusSeconds(second), report(0));

      assertThat(sum(end.plusSeconds(second)).completeAt().isPresent()).isEqualTo(second == 121);
    }
  }

  @Test
  void the_counts_are_complete_when_each_node_has_reported_after_the_end() {
    var back = end.plusSeconds(30);
    take("n1", world.now(), report(1));
    take("n2", end.minusSeconds(5), report(1));
    assertThat(sum(back).completeAt()).as("a leader that was away").isEmpty();

    take("n1", back, report(1));
    take("n2", back, report(2));
    take("n2", back.plusMillis(10), report(3));
    take("n1", back.plusSeconds(1));
    assertThat(sum(back.plusSeconds(1)).completeAt()).as("the backlog of n2").isEmpty();
    assertThat(tally.sums(world.state(), _ -> false, back).getFirst().completeAt())
        .as("no node counts")
        .contains(end);

    take("n2", back.plusSeconds(1), report(200));
    assertThat(sum(back.plusSeconds(1))).isEqualTo(new SideCounts(report(201), Optional.of(end)));
  }
}
