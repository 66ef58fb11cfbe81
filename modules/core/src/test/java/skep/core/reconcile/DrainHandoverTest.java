package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.dispatch.NodeTasks;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.TaskOrders;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskProbe;

/// How a start-first service of `skep up` leaves a node. Specs are JSON with `'` for `"`.
final class DrainHandoverTest {
  private static final Duration MONITOR = Duration.ofSeconds(5);
  private static final String FIRST = ",'UpdateConfig':{'Order':'start-first','Parallelism':1}";

  private final World world = new World();

  private static ServiceSpec spec(String name, int replicas, String container, String rest) {
    var json =
        ("{'Name':'%s','Mode':{'Replicated':{'Replicas':%d}},'TaskTemplate':{'Placement':"
                + "{'Constraints':['node.labels.off!=yes']},'ContainerSpec':{'Image':'v1'%s}}%s}")
            .formatted(name, replicas, container, rest);
    var spec = ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
    var labels = new TreeMap<>(spec.labels());
    labels.put(ComposeLabels.MARK, "true");
    return spec.withLabels(labels);
  }

  /// Runs the services on n1, and then adds n2.
  private void start(ServiceSpec... specs) {
    world.nodes("n1").measured(new TaskProbe("", List.of("80/tcp"), 100 << 20, 1 << 30));
    for (var spec : specs) {
      world.service(spec).run();
    }
    world.nodes("n2").run();
  }

  private void startAndDrain() {
    start(spec("web", 1, "", FIRST));
    drain();
  }

  private void drain() {
    world.availability("n1", Availability.DRAIN);
    world.settle();
  }

  private void prepare(String... successors) {
    for (var id : successors) {
      world.report(id, TaskState.READY, "");
    }
    world.settle();
    world.probe();
    world.settle();
  }

  private void pass(Duration time) {
    world.pass(time);
    world.settle();
  }

  private void finish() {
    for (int i = 0; i < 6; i++) {
      world.run().pass(MONITOR);
    }
    assertThat(world.reconcileAll()).isEmpty();
  }

  /// The live tasks: `t1 v1 n1 RUNNING`.
  private String live() {
    return world.state().tasks().values().stream()
        .filter(Task::isLive)
        .map(task ->
            "%s %s %s %s"
                .formatted(
                    task.id(),
                    task.spec().containerSpec().image(),
                    task.nodeId().orElse("-"),
                    task.state()))
        .collect(Collectors.joining(", "));
  }

  private Task task(String id) {
    return world.state().task(id).orElseThrow();
  }

  private TaskOrders orders(String id) {
    return OrdersCodec.read(new NodeTasks(world.state()).shown(task(id)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_old_task_stops_when_its_successor_serves(boolean isDrain) {
    start(spec("web", 1, "", FIRST));
    if (isDrain) {
      drain();
    } else {
      world.label("n1", "off", "yes");
      world.settle();
    }
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING, t2 v1 n2 ASSIGNED");

    world.report("t2", TaskState.READY, "");
    assertThat(orders("t1").probeFor()).contains("t2");
    prepare();
    assertThat(task("t2").desiredState()).isEqualTo(TaskState.RUNNING);
    assertThat(orders("t2").awaitedPorts().ports()).containsExactly("80/tcp");

    pass(Duration.ofSeconds(8));
    world.run();
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING, t2 v1 n2 RUNNING");
    pass(MONITOR);
    assertThat(live()).isEqualTo("t2 v1 n2 RUNNING");
    assertThat(world.state().service("web").orElseThrow().updateStatus()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", FIRST})
  void replicas_on_one_node_all_serve_until_their_successors_do(String order) {
    start(spec("web", 2, "", order));
    drain();
    prepare("t3", "t4");

    assertThat(world.state().tasks().values())
        .hasSize(4)
        .allMatch(task -> task.desiredState() == TaskState.RUNNING);
    finish();
    assertThat(live()).isEqualTo("t3 v1 n2 RUNNING, t4 v1 n2 RUNNING");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ""                                                        | stop-first
          ,'Mounts':[{'Type':'bind','Source':'/srv','Target':'/d'}] | start-first
          """)
  void a_service_that_stops_first_or_writes_data_stops_at_once(String container, String order) {
    start(spec("web", 1, container, ",'UpdateConfig':{'Order':'%s'}".formatted(order)));
    drain();

    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void without_room_on_another_node_the_old_task_stops() {
    start(spec("web", 1, "", FIRST));
    world.availability("n2", Availability.PAUSE);
    drain();

    assertThat(live()).isEqualTo("t2 v1 - PENDING");
    world.availability("n1", Availability.ACTIVE);
    finish();
    assertThat(live()).isEqualTo("t2 v1 n1 RUNNING");
  }

  @Test
  void the_old_task_stops_when_its_successor_fails() {
    startAndDrain();
    prepare("t2");
    world.report("t2", TaskState.FAILED, "boom");
    world.settle();

    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
    finish();
    assertThat(live()).isEqualTo("t3 v1 n2 RUNNING");
  }

  @ParameterizedTest
  @CsvSource({"STARTING,'',900", "PREPARING,'',900", "PREPARING,no files,60", "READY,'',60"})
  void the_old_task_stops_when_its_successor_is_overdue(TaskState state, String err, int seconds) {
    startAndDrain();
    if (state == TaskState.STARTING) {
      prepare("t2");
    }
    world.report("t2", state, err);
    world.settle();

    pass(Duration.ofSeconds(seconds - 1));
    assertThat(task("t1").desiredState()).isEqualTo(TaskState.RUNNING);
    pass(Duration.ofSeconds(2));
    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
    finish();
    assertThat(live()).isEqualTo("t2 v1 n2 RUNNING");
  }

  private void reboot() {
    world.label("n1", Node.REBOOT_LABEL, "active");
    world.availability("n1", Availability.PAUSE);
    world.settle();
  }

  @ParameterizedTest
  @CsvSource({"REJECTED,no such image", "FAILED,boom", "PREPARING,no files", "STARTING,''"})
  void on_a_rebooting_node_the_old_task_outlasts_a_bad_successor(TaskState state, String err) {
    start(spec("web", 1, "", FIRST));
    reboot();
    if (state == TaskState.STARTING || state == TaskState.FAILED) {
      prepare("t2");
    }
    world.report("t2", state, err);
    world.settle();
    pass(Duration.ofHours(1));
    assertThat(live()).startsWith("t1 v1 n1 RUNNING, ");

    world.availability("n1", Availability.ACTIVE);
    finish();
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING");
  }

  @Test
  void a_rebooting_node_that_sends_no_probe_still_loses_its_task() {
    start(spec("web", 1, "", FIRST));
    reboot();
    world.report("t2", TaskState.READY, "");
    world.settle();
    pass(Duration.ofSeconds(61));

    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void the_successor_starts_at_once_when_the_drained_node_goes_down() {
    startAndDrain();
    world.nodeState("n1", NodeState.DOWN);
    world.run();

    assertThat(live()).isEqualTo("t2 v1 n2 RUNNING");
  }

  @Test
  void a_node_that_is_activated_again_keeps_its_task_and_can_be_drained_again() {
    startAndDrain();
    world.availability("n1", Availability.ACTIVE);
    finish();
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING");

    drain();
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING, t3 v1 n2 ASSIGNED");
    finish();
    assertThat(live()).isEqualTo("t3 v1 n2 RUNNING");
  }

  @Test
  void a_dependency_starts_elsewhere_at_once_and_stops_after_its_dependent() {
    var api = spec("api", 1, "", FIRST);
    var worker = spec("worker", 1, "", "");
    start(api, worker);
    var service = world.state().service("worker").orElseThrow();
    var dependencies = new TreeMap<>(Map.of("api", DependencyCondition.SERVICE_STARTED));
    world.put(service.withSpec(worker.withDependsOn(dependencies)).withIsReleased(true));
    drain();
    prepare("t3");
    world.report("t3", TaskState.RUNNING, "");
    pass(MONITOR);
    assertThat(task("t2").desiredState()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(task("t1").desiredState()).isEqualTo(TaskState.RUNNING);

    world.report("t2", TaskState.SHUTDOWN, "");
    world.settle();
    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
  }

  @Test
  void an_update_that_fails_during_a_drain_moves_the_old_version() {
    startAndDrain();
    world.image("web", "v2");
    world.settle();
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING, t3 v2 n2 ASSIGNED");

    prepare("t3");
    world.report("t3", TaskState.FAILED, "boom");
    world.settle();
    assertThat(live()).isEqualTo("t1 v1 n1 RUNNING, t4 v1 n2 ASSIGNED");
    finish();
    assertThat(live()).isEqualTo("t4 v1 n2 RUNNING");
  }
}
