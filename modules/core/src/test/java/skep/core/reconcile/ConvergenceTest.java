package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.testing.Seeds;
import skep.core.SampleRecords;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode.JobMode;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;

/// Random users, nodes and failures, all from a seed: after each step no slot is wanted twice, and
/// once the trouble is over every service has exactly its replicas.
final class ConvergenceTest {
  private static final List<NodeState> STATES = List.of(NodeState.values());
  private static final List<Availability> AVAILABILITIES = List.of(Availability.values());

  private static final int STEPS = 60;
  private static final int RUNS_PER_SEED = 15;

  private final World world = new World();
  private Random random = new Random(0);
  private int nodesMade;
  private int servicesMade;
  private int images;

  static LongStream seeds() {
    return Seeds.from(1, 8);
  }

  /// A slot whose task has failed during its restart delay still counts against the job's limit.
  @Test
  void a_job_never_runs_more_tasks_at_once_than_it_allows() {
    every_service_ends_with_exactly_its_replicas(802_092_969);
  }

  @Test
  void a_job_runs_all_its_slots_although_one_has_completed_twice() {
    every_service_ends_with_exactly_its_replicas(802_092_966);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void every_service_ends_with_exactly_its_replicas(long seed) {
    for (int run = 0; run < RUNS_PER_SEED; run++) {
      var test = new ConvergenceTest();
      test.random = new Random(seed * 1_000 + run);
      try {
        test.trouble();
        test.heal();
      } catch (AssertionError e) {
        throw new AssertionError("seed " + (seed * 1_000 + run) + "\n" + test.world.tasks(), e);
      }
    }
  }

  private void trouble() {
    for (int i = 0; i < 3; i++) {
      world.nodes("n" + ++nodesMade);
    }
    for (int step = 0; step < STEPS; step++) {
      disturb();
      if (random.nextBoolean()) {
        world.settle();
        assertNoSlotIsWantedTwice(world.state());
      }
      if (random.nextInt(3) == 0) {
        world.agentsAct();
      }
      if (random.nextInt(3) == 0) {
        world.pass(Duration.ofSeconds(random.nextInt(40)));
      }
    }
  }

  private void disturb() {
    switch (random.nextInt(12)) {
      case 0 -> world.nodes("n" + ++nodesMade);
      case 1, 2 ->
          pick(nodes())
              .forEach(id -> world.nodeState(id, STATES.get(random.nextInt(STATES.size()))));
      case 3 ->
          pick(nodes())
              .forEach(id ->
                  world.availability(
                      id, AVAILABILITIES.get(random.nextInt(AVAILABILITIES.size()))));
      case 4 -> {
        if (world.state().nodes().size() > 2) {
          pick(nodes()).forEach(id -> world.remove(Node.KIND, id));
        }
      }
      case 5 -> world.service("s" + ++servicesMade, random.nextInt(5));
      case 6 -> {
        switch (random.nextInt(5)) {
          case 0 -> world.service(World.spec("g" + ++servicesMade, World.global()));
          case 1 -> world.service(World.spec("h" + ++servicesMade, World.globalJob()));
          case 2 ->
              world.service(
                  World.spec(
                      "j" + ++servicesMade,
                      SampleRecords.jobMode(1 + random.nextInt(3), random.nextInt(6))));
          default -> pick(onNodes()).forEach(id -> world.report(id, TaskState.COMPLETE, ""));
        }
      }
      case 7 -> pick(replicated()).forEach(id -> world.scale(id, random.nextInt(6)));
      case 8 -> pick(services()).forEach(id -> world.image(id, id + ":" + ++images));
      case 9 -> {
        if (random.nextInt(3) == 0) {
          pick(services()).forEach(id -> world.remove(Service.KIND, id));
        }
      }
      default -> pick(onNodes()).forEach(id -> world.report(id, TaskState.FAILED, "boom"));
    }
  }

  private void heal() {
    for (var id : nodes()) {
      world.nodeState(id, NodeState.READY);
      world.availability(id, Availability.ACTIVE);
    }
    for (int i = 0; i < 20; i++) {
      world.run();
      world.pass(Duration.ofMinutes(1));
    }
    world.run();
    assertNoSlotIsWantedTwice(world.state());
    for (var service : world.state().services().values()) {
      var mode = service.spec().mode();
      long wanted = mode.isReplicated() ? mode.replicas() : world.state().nodes().size();
      if (mode.isJob()) {
        // A task may complete after it has been replaced, as on a node that was cut off. The
        // replacement then still runs, and decides whether the slot is complete.
        var newest = new TreeMap<String, TaskState>();
        world.state().tasksOfService(service.id()).values().stream()
            .filter(task -> task.specVersion().equals(service.specVersion()))
            .sorted(Comparator.comparing(Task::createdAt))
            .forEach(task -> newest.put(task.name(), task.state()));
        long completed = Collections.frequency(newest.values(), TaskState.COMPLETE);
        wanted =
            Math.min(
                wanted - completed, mode.replicatedJob().map(JobMode::concurrent).orElse(wanted));
      }
      var running =
          world.state().tasksOfService(service.id()).values().stream()
              .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
              .toList();
      assertThat(running).as(service.id()).hasSize((int) wanted);
      boolean isPaused = service.updateStatus().filter(UpdateStatus::isPaused).isPresent();
      assertThat(running).allMatch(task -> isPaused || task.spec().equals(service.taskSpec()));
    }
    for (var task : world.state().tasks().values()) {
      assertThat(world.state().services()).as(task.name()).containsKey(task.serviceId());
      assertThat(task.isLive() || task.state().isTerminal()).as(task.id()).isTrue();
    }
    assertThat(world.reconcileAll()).isEmpty();
  }

  /// A task may stay beside its successor while its node is silent, or the successor has no node.
  private static void assertNoSlotIsWantedTwice(ClusterState state) {
    var wanted = new TreeMap<String, Task>();
    for (var task : state.tasks().values()) {
      if (task.isLive()
          && task.state().compareTo(TaskState.ASSIGNED) >= 0
          && task.status().cause().kind() != CauseKind.CONTACT_LOST) {
        assertThat(wanted.put(task.name(), task)).as(task.name()).isNull();
      }
    }
  }

  private List<String> nodes() {
    return List.copyOf(world.state().nodes().keySet());
  }

  private List<String> services() {
    return List.copyOf(world.state().services().keySet());
  }

  private List<String> replicated() {
    return world.state().services().values().stream()
        .filter(service -> service.spec().mode().replicated().isPresent())
        .map(service -> service.id())
        .toList();
  }

  private List<String> onNodes() {
    var ids = new ArrayList<String>();
    for (var task : world.state().tasks().values()) {
      if (task.state().compareTo(TaskState.ASSIGNED) >= 0 && !task.state().isTerminal()) {
        ids.add(task.id());
      }
    }
    return ids;
  }

  /// One of them, or none when there is none.
  private List<String> pick(List<String> from) {
    return from.isEmpty() ? from : List.of(from.get(random.nextInt(from.size())));
  }
}
