package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Seeds;
import skep.cluster.sim.ClusterRun.Workload;

/// Whole swarms from seeds: ten minutes of faults each, invariants after every commit, then healing
/// and a demand for progress. [Seeds] selects other seeds.
class ClusterSimulationTest {

  @Test
  void every_seed_keeps_the_invariants_and_converges_once_healed() {
    runSeeds(2, ClusterSimulationTest::usualWorkload);
  }

  @Test
  @Tag("slow")
  void further_seeds_keep_the_invariants_the_order_and_the_data() {
    runSeeds(40, ClusterSimulationTest::usualWorkload);
    runSeeds(8, _ -> Workload.ORDERED);
    runSeeds(100, _ -> Workload.STACK);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void more_seeds_keep_the_invariants() {
    runSeeds(300, ClusterSimulationTest::usualWorkload);
  }

  private static Workload usualWorkload(long seed) {
    return seed % 10 == 2 ? Workload.MIXED : Workload.STATELESS;
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void more_seeds_start_no_task_on_empty_or_older_data() {
    runSeeds(1_000, _ -> Workload.STACK);
  }

  @Test
  void moves_and_promotions_keep_the_data() {
    var seen = new TreeSet<String>();
    for (long seed = 1; seed <= 2; seed++) {
      var run = new ClusterRun(seed, Workload.MOVES);
      run.run();
      seen.addAll(run.movesSeen());
    }
    assertThat(seen).contains("MOVE DONE", "MOVE FAILED");
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void more_seeds_of_moves_and_promotions_keep_the_data() {
    runSeeds(500, _ -> Workload.MOVES);
  }

  @Test
  void tasks_start_on_empty_or_older_data_only_without_homes() {
    runSeeds(2, _ -> Workload.STACK);

    var failures = new ArrayList<String>();
    LongStream.rangeClosed(1, 2).forEach(seed -> run(seed, Workload.STACK_WITHOUT_HOMES, failures));
    assertThat(failures)
        .isNotEmpty()
        .allMatch(text -> text.contains("starts on empty or older data"));
  }

  @Test
  void no_release_starts_before_its_one_shots_have_completed() {
    assertThat(new ClusterRun(1, Workload.ORDERED).run()).contains("old task during a hold");
    var failures = new ArrayList<String>();
    run(1, Workload.UNORDERED, failures);
    assertThat(failures).singleElement().asString().contains("has completed");
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void more_seeds_of_ordered_deploys_keep_the_order() {
    runSeeds(300, _ -> Workload.ORDERED);
  }

  private static void runSeeds(long count, LongFunction<Workload> workload) {
    var failures = new ArrayList<String>();
    Seeds.from(1, count).parallel().forEach(seed -> run(seed, workload.apply(seed), failures));

    assertThat(failures).isEmpty();
  }

  @Test
  void a_seed_always_gives_the_same_run() {
    for (var workload : List.of(Workload.STATELESS, Workload.STACK)) {
      assertThat(new ClusterRun(3, workload).run()).isEqualTo(new ClusterRun(3, workload).run());
    }
  }

  private static void run(long seed, Workload workload, List<String> failures) {
    try {
      new ClusterRun(seed, workload).run();
    } catch (AssertionError e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      var text =
          "seed %d: %s%n  replay: ./test ClusterSimulationTest -Pslow -Dskep.seed=%d"
              .formatted(
                  seed, e.getMessage() + " / " + cause + " at " + cause.getStackTrace()[0], seed);
      synchronized (failures) {
        failures.add(text);
      }
    }
  }
}
