package skep.cluster.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static skep.cluster.stats.SampleFrames.node;
import static skep.cluster.stats.SampleFrames.route;
import static skep.cluster.stats.SampleFrames.swarm;
import static skep.cluster.stats.SampleFrames.web;
import static skep.cluster.stats.StatsFrame.startOf;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.stats.SwarmRecord.RecordedProblem;
import skep.health.problems.Incident;
import skep.health.problems.PastProblem;
import skep.protocol.StatsHistory;
import skep.protocol.StatsPoint;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;

class StatsQueriesTest {
  /// Two minutes before a full hour.
  private static final long M = StatsFrame.minuteOf(Instant.parse("2026-03-01T02:58:00Z"));

  private static final Instant NOW = startOf(M + 2_000).plusSeconds(30);
  private static final List<String> BOTH = List.of("a", "b");

  private final StatsQueries queries;

  StatsQueriesTest(@TempDir Path directory) {
    var store = SampleFrames.store(directory, InstantSource.fixed(NOW));
    queries = new StatsQueries(store, NOW, RecordedProblem::problem);
  }

  private void record(StatsFrame... frames) throws IOException {
    queries.store().append(List.of(frames));
  }

  private StatsHistory history(String name, int minutes, int points) throws IOException {
    return queries.history(name, startOf(M), startOf(M + minutes), points, List.of(), () -> false);
  }

  private static StatsSeries series(StatsHistory history, SeriesKind kind, String name) {
    return history.find(kind, name).orElseThrow();
  }

  @Test
  void nodes_are_added_and_minutes_are_averaged_or_give_their_peak() throws IOException {
    record(
        node(M, "a", web(10, 100, 256), route(96, 0, 1)),
        node(M, "b", web(30, 200, 256), route(0, 4, 2)),
        swarm(M, "a", BOTH),
        node(M + 1, "a", web(20, 150, 256), route(0, 10, 0)),
        node(M + 1, "b", route(0, 0, 0)),
        swarm(M + 1, "a", BOTH));

    var history = history("", 2, 500);

    var web = series(history, SeriesKind.SERVICE, "shop_web");
    var total = web.total();
    assertThat(total.cpuPercent()).contains(30.0);
    assertThat(total.memoryBytes()).contains(300L);
    assertThat(total.memoryLimitBytes()).contains(512L);
    assertThat(total.requests()).contains(110L);
    assertThat(total.errors()).contains(3L);
    assertThat(total.restarts()).contains(0L);
    assertThat(total.isPartial()).isFalse();
    assertThat(total.p95Millis()).contains(100L);
    assertThat(web.points().getFirst().p95Millis()).as("b's few slow ones").contains(1L);
    assertThat(series(history, SeriesKind.STACK, "shop").total()).isEqualTo(total);
    assertThat(series(history, SeriesKind.NODE, "b").total().requests()).contains(4L);
    var swarm = series(history, SeriesKind.SWARM, "").total();
    assertThat(swarm.cpuPercent()).contains(50.0);
    assertThat(swarm.requests()).contains(110L);
    assertThat(swarm.running()).contains(2L);
  }

  @Test
  void a_missing_minute_is_a_gap_and_a_missing_part_is_marked() throws IOException {
    var started =
        StatsEncoder.ofNode(M + 4, "b", "b", new Measures().set(Quantity.PARTIAL, 1), List.of());
    record(node(M, "a", route(1, 0, 0)), node(M, "b"), swarm(M, "a", BOTH));
    record(node(M + 2, "a", route(1, 0, 0)), swarm(M + 2, "a", BOTH));
    record(node(M + 3, "a", route(1, 0, 0)), node(M + 3, "b"));
    record(node(M + 4, "a", route(1, 0, 0)), started, swarm(M + 4, "a", BOTH));
    record(swarm(M + 5, "a", BOTH));
    record(node(M + 6, "a", route(0, 0, 0)), swarm(M + 6, "a", List.of("a")));

    var history = history("", 7, 500);

    var web = series(history, SeriesKind.SERVICE, "shop_web");
    assertThat(history.values(web, StatsPoint::requests))
        .map(value -> value.map(String::valueOf).orElse("-"))
        .containsExactly("1.0", "-", "1.0", "1.0", "1.0", "-", "0.0");
    assertThat(web.points())
        .map(StatsPoint::isPartial)
        .containsExactly(false, true, true, true, true, false);
    assertThat(web.points().get(4).restarts()).isEmpty();
    assertThat(series(history, SeriesKind.NODE, "a").points().get(1).isPartial()).isFalse();
    assertThat(queries.minute(startOf(M + 2)).silentNodes()).containsExactly("b");
    assertThat(series(history("", 2, 1), SeriesKind.ROUTE, "shop.test").points())
        .extracting(StatsPoint::minutes, StatsPoint::isPartial)
        .containsExactly(tuple(1, true));
  }

  @Test
  void a_name_selects_its_subject_and_the_parts() throws IOException {
    record(node(M, "a", web(1, 1, 0), route(1, 0, 0)), swarm(M, "a", List.of("a")));

    assertThat(history("shop", 1, 1).series())
        .map(StatsSeries::name)
        .containsExactly("shop", "shop_web", "shop.test");
    assertThat(history("shop_web", 1, 1).series())
        .map(StatsSeries::name)
        .containsExactly("shop_web", "shop.test");
    assertThat(history("shop.test", 1, 1).series()).hasSize(1);
    assertThat(history("a", 1, 1).series()).map(StatsSeries::kind).containsExactly(SeriesKind.NODE);
    assertThat(history("other", 1, 1).series()).isEmpty();
  }

  @Test
  void a_long_range_has_few_points_the_same_totals_and_no_future() throws IOException {
    var frames = new ArrayList<StatsFrame>();
    for (long minute = M; minute <= M + 2_000; minute++) {
      frames.add(node(minute, "a", route(3, 0, 0)));
    }
    queries.store().append(frames);

    var history = history("shop.test", 9_000, 500);
    var hurried = queries.history("shop.test", Instant.EPOCH, NOW, 500, List.of(), () -> true);

    assertThat(history.step()).isEqualTo(Duration.ofMinutes(4));
    assertThat(history.until()).isEqualTo(startOf(M + 2_000));
    assertThat(history.recordedSince()).contains(startOf(M));
    assertThat(history.series().getFirst().points())
        .hasSize(500)
        .allMatch(point -> point.requests().equals(Optional.of(12L)));
    assertThat(hurried.notes()).singleElement().asString().contains("no time to read");
    assertThat(hurried.series().getFirst().total().isPartial()).isTrue();
    assertThat(history("", -5, 500).steps()).isZero();
  }

  @Test
  void the_leaders_view_of_a_minute_wins_and_none_is_unknown() throws IOException {
    var alone = new PastProblem("manager", "quorum", true, "no leader", List.of());
    record(swarm(M, "", BOTH, alone), swarm(M, "a", BOTH), swarm(M + 1, "", BOTH, alone));

    assertThat(queries.minute(startOf(M).plusSeconds(59)).leader()).isEqualTo("a");
    assertThat(queries.minute(startOf(M)).problems()).isEmpty();
    assertThat(
            queries
                .minute(startOf(M))
                .numbers(SeriesKind.SERVICE, "shop_web")
                .orElseThrow()
                .wanted())
        .contains(2L);
    assertThat(queries.minute(startOf(M + 1)).problems()).containsExactly(alone);
    assertThat(queries.minute(startOf(M + 2)).hasState()).isFalse();
  }

  @Test
  void consecutive_minutes_of_a_problem_are_one_incident() throws IOException {
    var warning = new PastProblem("service", "shop_web", false, "failed once", List.of());
    var error = new PastProblem("service", "shop_web", true, "fails", List.of());
    record(
        swarm(M, "a", BOTH, warning),
        swarm(M + 1, "a", BOTH, error),
        swarm(M + 3, "a", BOTH, warning),
        swarm(M + 4, "a", BOTH),
        swarm(M + 5, "a", BOTH, warning),
        swarm(M + 50, "a", BOTH, warning));

    assertThat(queries.incidents(Instant.EPOCH, NOW))
        .containsExactly(
            new Incident(startOf(M), startOf(M + 4), error),
            new Incident(startOf(M + 5), startOf(M + 6), warning),
            new Incident(startOf(M + 50), startOf(M + 51), warning));
  }

  @Test
  void one_outage_of_a_node_is_one_incident_with_its_latest_state() throws IOException {
    var missed = new PastProblem("manager", "b", true, "unreachable", List.of());
    var silent = new PastProblem("node", "b", false, "DISCONNECTED", List.of());
    var down = new PastProblem("node", "b", true, "DOWN: heartbeat failure", List.of());
    var starting = new PastProblem("node", "b", true, "STALLED", List.of());
    var alone = new PastProblem("manager", "quorum", true, "no leader", List.of());
    record(
        swarm(M, "a", BOTH, missed),
        swarm(M + 1, "a", BOTH, silent),
        swarm(M + 2, "a", BOTH, down),
        swarm(M + 3, "", BOTH, alone),
        swarm(M + 4, "", BOTH, alone),
        swarm(M + 5, "a", BOTH, starting),
        swarm(M + 6, "a", BOTH));

    assertThat(queries.incidents(Instant.EPOCH, NOW))
        .containsExactly(
            new Incident(startOf(M), startOf(M + 6), down),
            new Incident(startOf(M + 3), startOf(M + 5), alone));
  }
}
