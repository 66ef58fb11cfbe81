package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskProbe;

/// The replicas of a `skep up` service start together. Specs are given as JSON with `'` for `"`.
final class WaveTest {
  private static final Duration MONITOR = Duration.ofSeconds(5);
  private static final String V1 = "'Image':'v1'";

  private final World world = new World();

  private static ServiceSpec spec(int replicas, String container, String task, String rest) {
    var json =
        "{'Name':'web','Mode':{'Replicated':{'Replicas':%d}},'TaskTemplate':{'ContainerSpec':{%s}%s}%s}"
            .formatted(replicas, container, more(task), more(rest));
    var spec = ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
    var labels = new TreeMap<>(spec.labels());
    labels.put(ComposeLabels.MARK, "true");
    return spec.withLabels(labels);
  }

  private static String more(String fields) {
    return fields.isEmpty() ? "" : "," + fields;
  }

  private void update(int replicas, String task, String rest) {
    world.nodes("n1").service(spec(replicas, V1, task, rest)).run();
    world.image("web", "v2");
  }

  private Service web() {
    return world.state().service("web").orElseThrow();
  }

  private List<Task> live() {
    return world.state().tasks().values().stream()
        .filter(Task::isLive)
        .sorted(Comparator.comparingInt(Task::slot).thenComparing(Task::createdAt))
        .toList();
  }

  /// The versions in each slot: `1+2 1+(2) 1`. Those in parentheses were not told to start.
  private String slots() {
    var slots = new TreeMap<Integer, String>();
    for (var task : live()) {
      var version = task.spec().containerSpec().image().substring(1);
      slots.merge(
          task.slot(),
          task.desiredState() == TaskState.READY ? "(" + version + ")" : version,
          (older, newer) -> older + "+" + newer);
    }
    return String.join(" ", slots.values());
  }

  /// The nodes create the containers and take their probes, but start and stop nothing.
  private void prepare() {
    world.settle();
    world.pass(Duration.ofSeconds(1));
    live().stream()
        .filter(task -> task.state() == TaskState.ASSIGNED)
        .forEach(task -> world.report(task.id(), TaskState.READY, ""));
    world.probe();
    world.settle();
  }

  private void successor(int slot, TaskState state) {
    var task = live().stream().filter(it -> it.slot() == slot).toList().getLast();
    world.report(task.id(), state, state == TaskState.FAILED ? "boom" : "");
    world.settle();
  }

  private void observe() {
    world.pass(MONITOR);
    world.run();
  }

  @Test
  void one_starts_alone_then_all_others_and_the_old_tasks_wait_for_the_last() {
    update(3, "", "");
    prepare();
    assertThat(slots()).isEqualTo("1+2 1+(2) 1+(2)");

    successor(1, TaskState.RUNNING);
    assertThat(slots()).isEqualTo("1+2 1+2 1+2");

    successor(2, TaskState.RUNNING);
    world.pass(Duration.ofMinutes(1));
    successor(3, TaskState.RUNNING);
    world.pass(MONITOR.minusMillis(1));
    assertThat(world.reconcileAll()).isEmpty();
    assertThat(slots()).isEqualTo("1+2 1+2 1+2");

    world.pass(Duration.ofMillis(1));
    world.settle();
    assertThat(slots()).isEqualTo("2 2 2");
    assertThat(web().updateStatus().orElseThrow().state()).isEqualTo(UpdateStatus.COMPLETED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'UpdateConfig':{'Parallelism':1,'Order':'start-first'}                    | update_config   | 1+2 1+2 1+2
          'UpdateConfig':{'Parallelism':1,'Order':'start-first'}                    | ""              | 1+2 1 1
          'UpdateConfig':{'Parallelism':1,'Order':'start-first'}                    | rollback_config | 1+2 1 1
          'UpdateConfig':{'Parallelism':2,'Order':'start-first'}                    | update_config   | 1+2 1+2 1
          'UpdateConfig':{'Parallelism':1,'Order':'start-first','Delay':1000000000} | update_config   | 1+2 1 1
          'RollbackConfig':{'Parallelism':1}                                        | ""              | 1+2 1+2 1+2
          """)
  void a_chosen_parallelism_or_delay_holds(String config, String open, String expected) {
    update(3, "", config + ",'Labels':{'skep.compose.open-parallelism':'%s'}".formatted(open));
    world.run();

    assertThat(slots()).isEqualTo(expected);
  }

  @Test
  void a_service_with_writable_data_goes_one_by_one_also_if_it_starts_first() {
    var bind = "'Mounts':[{'Type':'bind','Source':'/srv/d','Target':'/d'}]";
    var order = "'UpdateConfig':{'Parallelism':1,'Order':'start-first'}";
    var open = "'Labels':{'skep.compose.open-parallelism':'update_config'}";
    world.nodes("n1").service(spec(3, V1 + "," + bind, "", order + "," + open)).run();
    world.image("web", "v2");
    world.run();

    assertThat(slots()).isEqualTo("1+2 1 1");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void a_successor_that_fails_leaves_all_old_tasks(int failing) {
    update(3, "", "");
    var old = live().stream().map(Task::id).toList();
    prepare();
    for (int slot = 1; slot < failing; slot++) {
      successor(slot, TaskState.RUNNING);
      world.pass(MONITOR);
    }

    successor(failing, TaskState.FAILED);
    observe();

    assertThat(live()).map(Task::id).isEqualTo(old);
    assertThat(web().updateStatus().orElseThrow().state()).isEqualTo(UpdateStatus.PAUSED);
  }

  @Test
  void successors_that_do_not_fit_into_memory_together_wait_until_old_tasks_have_ended() {
    world.measured(new TaskProbe("", List.of(), 400 << 20, 1100 << 20));
    update(3, "", "");
    world.run();
    assertThat(slots()).isEqualTo("1+2 1+2 1+(2)");

    world.pass(MONITOR);
    world.settle();
    assertThat(slots()).isEqualTo("2 2 1+(2)");

    world.run();
    assertThat(slots()).isEqualTo("2 2 1+2");
    observe();
    assertThat(slots()).isEqualTo("2 2 2");
  }

  private List<String> startedSuccessors() {
    return live().stream()
        .filter(task -> task.spec().containerSpec().image().equals("v2"))
        .filter(task -> task.desiredState() == TaskState.RUNNING)
        .map(Task::name)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void the_successors_of_all_services_share_their_nodes_memory(int replicas) {
    var names = List.of("api", "web", "worker");
    world.measured(new TaskProbe("", List.of(), 400 << 20, 1100 << 20));
    world.nodes("n1");
    names.forEach(name -> world.service(spec(replicas, V1, "", "").withName(name)));
    world.run();
    names.forEach(name -> world.image(name, "v2"));

    world.run();
    assertThat(startedSuccessors()).hasSize(2);

    for (int round = 0; round < 3 * replicas; round++) {
      observe();
      long old =
          live().stream().filter(it -> it.spec().containerSpec().image().equals("v1")).count();
      assertThat(old + startedSuccessors().size()).isLessThanOrEqualTo(3L * replicas + 2);
    }
    assertThat(live()).map(Task::name).isEqualTo(startedSuccessors());
  }

  @Test
  void without_memory_for_any_successor_one_old_task_at_a_time_stops_first() {
    world.measured(new TaskProbe("", List.of(), 400 << 20, 300 << 20));
    update(3, "", "");
    prepare();
    assertThat(slots()).isEqualTo("(2) 1+(2) 1+(2)");
    assertThat(web().updateStatus().orElseThrow().message()).startsWith("web.1 stops before");

    world.report("t1", TaskState.SHUTDOWN, "");
    world.settle();
    assertThat(slots()).isEqualTo("2 1+(2) 1+(2)");
    successor(1, TaskState.RUNNING);
    assertThat(slots()).isEqualTo("2 (2) 1+(2)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'Placement':{'MaxReplicas':5}",
        "'Resources':{'Reservations':{'MemoryBytes':1500000000}}"
      })
  void a_slot_without_room_follows_the_others_and_still_starts_first(String task) {
    update(3, task, "");
    world.run();
    assertThat(slots()).isEqualTo("1+2 1+2 1");

    observe();
    assertThat(slots()).isEqualTo("2 2 1+2");
  }

  @Test
  void the_next_version_withdraws_the_successors_that_wait() {
    update(3, "", "");
    prepare();

    world.update("web", _ -> spec(3, "'Image':'v3'", "", "'UpdateConfig':{'Parallelism':1}"));
    prepare();

    assertThat(slots()).isEqualTo("1+(3) 1 1");
  }

  @Test
  void a_change_to_stop_first_does_not_stop_all_old_tasks_at_once() {
    update(4, "", "");
    prepare();

    world.put(web().withSpec(spec(4, "'Image':'v2'", "", "'UpdateConfig':{'Parallelism':1}")));
    prepare();

    assertThat(slots()).isEqualTo("1+2 (2) 1 1");
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 6, 8})
  void replicas_stay_spread_evenly(int replicas) {
    world.nodes("n1").service(spec(replicas / 2, V1, "", "")).run();
    world.nodes("n2").put(web().withSpec(spec(replicas, V1, "", "")));
    world.run();

    for (var image : List.of("v2", "v3")) {
      world.image("web", image);
      world.run();
      observe();
      assertThat(live().stream().collect(Collectors.groupingBy(Task::nodeId)).values())
          .allSatisfy(tasks -> assertThat(tasks).hasSize(replicas / 2));
    }
  }
}
