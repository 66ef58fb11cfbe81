package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.Placement;
import skep.model.TaskSpec.PlacementPreference;
import skep.model.TaskSpec.SpreadOver;

/// Nodes that are ready but reject every task: no disk space, no registry. A replica finds a node
/// that works, however many do not.
final class BrokenNodesTest {
  private static final Duration A_DAY = Duration.ofDays(1);

  private final World world = new World();

  private List<String> nodes(int count) {
    var ids = IntStream.rangeClosed(1, count).mapToObj("n%02d"::formatted).toList();
    ids.forEach(world::nodes);
    return ids;
  }

  /// Lets time pass until all of `replicas` run; a day at most.
  private Duration untilRunning(String service, int replicas) {
    Instant begin = world.now();
    while (true) {
      world.run();
      var elapsed = Duration.between(begin, world.now());
      if (running(service) == replicas || elapsed.compareTo(A_DAY) > 0) {
        return elapsed;
      }
      var next = world.wakeAt().get(service);
      world.pass(next == null ? A_DAY : Duration.between(world.now(), next));
    }
  }

  private long running(String service) {
    return world.state().tasksOfService(service).values().stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .count();
  }

  @ParameterizedTest
  @CsvSource({"1, 6, 5", "2, 6, 10", "3, 6, 15", "5, 6, 25", "10, 12, 60", "19, 20, 200"})
  void a_replica_passes_over_nodes_that_reject_it(int broken, int all, long maxSeconds) {
    world.broken(nodes(all).subList(0, broken));
    world.service("web", 1);

    assertThat(untilRunning("web", 1)).isLessThanOrEqualTo(Duration.ofSeconds(maxSeconds));
  }

  @Test
  void nodes_that_work_are_found_though_they_are_the_busiest() {
    var nodes = nodes(12);
    world.broken(nodes.subList(0, 11));
    world.service(World.spec("load", ServiceMode.replicated(9)));
    untilRunning("load", 9);
    world.service("web", 3);

    assertThat(untilRunning("web", 3)).isLessThanOrEqualTo(Duration.ofSeconds(90));
  }

  @ParameterizedTest
  @CsvSource({"2, 10", "8, 50"})
  void a_preferred_zone_whose_nodes_are_broken_is_left(int broken, long maxSeconds) {
    var zone = nodes(broken + 2).subList(0, broken);
    world.broken(zone);
    zone.forEach(node -> world.label(node, "zone", "a"));
    var zones = new PlacementPreference(new SpreadOver("node.labels.zone"));
    world.service("web", 1);
    world.template(
        "web", task -> task.withPlacement(new Placement(List.of(), List.of(zones), 0, List.of())));

    assertThat(untilRunning("web", 1)).isLessThanOrEqualTo(Duration.ofSeconds(maxSeconds));
  }

  @Test
  void a_node_that_was_fixed_gets_tasks_again() {
    world.broken(nodes(2).subList(0, 1));
    world.service("web", 2);
    untilRunning("web", 2);
    world.broken(List.of());
    world.pass(Duration.ofMinutes(10));
    world.scale("web", 4);
    untilRunning("web", 4);

    var used = new TreeSet<String>();
    world.state().tasksOfService("web").values().stream()
        .filter(task -> task.state() == TaskState.RUNNING)
        .forEach(task -> used.add(task.nodeId().orElseThrow()));
    assertThat(used).containsExactly("n01", "n02");
    world.remove(Service.KIND, "web");
    assertThat(world.run().tasks()).isEmpty();
  }

  @Test
  void a_node_that_was_fixed_is_tried_as_soon_as_all_others_have_failed() {
    var nodes = nodes(4);
    world.broken(nodes.subList(0, 1));
    world.service("web", 24);
    untilRunning("web", 24);
    world.broken(nodes.subList(1, 4));
    world.scale("web", 25);

    assertThat(untilRunning("web", 25)).isLessThanOrEqualTo(Duration.ofSeconds(20));
  }

  @Test
  void what_no_node_can_run_is_tried_ever_more_rarely() {
    world.broken(nodes(3));
    world.service("web", 1);
    untilRunning("web", 1);

    // A try every five minutes is 288 a day; the first come faster.
    assertThat(world.state().task("t320")).isEmpty();
  }
}
