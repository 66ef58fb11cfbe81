package skep.cluster.stats.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.cluster.agent.TaskTally.TalliedTask;
import skep.cluster.containers.UsageSampler.HostLoad.Counters;
import skep.cluster.engine.TaskStreams.ContainerUsage;
import skep.cluster.stats.Measures;
import skep.cluster.stats.Quantity;
import skep.cluster.stats.StatsDecoder;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.model.RouteSpec.Match;

class MinuteMeterTest {
  private static final Match ROUTE = new Match("a.test", "");
  private static final TalliedTask WEB = new TalliedTask("web", 100);

  private final MinuteMeter meter = new MinuteMeter(2);

  /// Ends the minute.
  private Measures closed(String name) {
    try (var reader = new StatsDecoder()) {
      var rows = reader.rows(meter.close(1)).orElseThrow();
      return rows.stream()
          .filter(row -> row.name().equals(name))
          .findAny()
          .orElseThrow()
          .measures();
    }
  }

  private void requests(long fine, long unanswered) {
    var answers = List.of(0L, fine, 0L, 0L, 0L);
    meter.routes(
        List.of(
            new RouteCounters(
                ROUTE, 0, answers, unanswered, 0, 0, List.of(fine), Optional.empty())),
        Map.of(ROUTE, "web"));
  }

  private void containers(int second, ContainerUsage... usages) {
    meter.containers(Instant.ofEpochSecond(second), List.of(usages), Map.of("1", WEB, "2", WEB));
  }

  private static ContainerUsage task(String id, long cpuSeconds, long memory) {
    return new ContainerUsage(id, Instant.EPOCH, cpuSeconds * 1_000_000_000, memory, 0, 0, 0, 1);
  }

  @Test
  void requests_count_from_the_first_reading_and_across_a_restart_of_the_proxy() {
    requests(1_000, 50);
    requests(1_010, 52);
    requests(5, 1);

    var route = closed("a.test");
    assertThat(route.get(Quantity.REQUESTS)).contains(18L);
    assertThat(route.get(Quantity.ERRORS)).contains(3L);

    requests(6, 1);
    assertThat(closed("a.test").get(Quantity.REQUESTS)).contains(1L);
  }

  @Test
  void a_new_route_counts_from_zero() {
    meter.routes(List.of(), Map.of());
    requests(7, 0);

    assertThat(closed("a.test").get(Quantity.REQUESTS)).contains(7L);
  }

  @Test
  void cpu_is_the_mean_and_memory_the_peak_of_a_services_tasks() {
    containers(0, task("1", 9_000, 10));
    containers(30, task("1", 9_015, 20), task("2", 3, 30));
    containers(60, task("2", 15, 40));

    var web = closed("web");
    assertThat(web.get(Quantity.CPU)).contains(Quantity.CORE / 2);
    assertThat(web.get(Quantity.MEMORY)).contains(50L);
    assertThat(web.get(Quantity.MEMORY_LIMIT)).contains(200L);
  }

  @Test
  void a_container_that_one_reading_missed_causes_no_spike() {
    containers(0, task("1", 100, 1));
    containers(30);
    containers(60, task("1", 106, 1), task("2", 9_000, 1));

    assertThat(closed("web").get(Quantity.CPU)).contains(Quantity.CORE / 10);
  }

  @Test
  void a_container_of_an_unknown_task_makes_only_its_minute_partial() {
    meter.host(new Counters(100, 1_000, 5, 10, 0, 0));
    containers(0, task("other", 1, 1));
    assertThat(closed("").has(Quantity.PARTIAL)).isTrue();

    meter.host(new Counters(125, 1_100, 5, 10, 0, 0));
    var node = closed("");
    assertThat(node.has(Quantity.PARTIAL)).isFalse();
    assertThat(node.get(Quantity.CPU)).contains(Quantity.CORE / 2);
  }
}
