package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.dispatch.NodeTasks;
import skep.core.orchestrator.OrdersCodec;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;

/// A healthy task is not stopped before its successor serves, and an evicted task has a successor.
@ParameterizedClass(name = "of up: {0}")
@ValueSource(booleans = {false, true})
final class HealthyTasksTest {

  private static final String NEVER = ",'RestartPolicy':{'Condition':'none'}";
  private static final String PORT = ",'EndpointSpec':{'Ports':[{'TargetPort':80}]}";
  private static final String STOP_FIRST = ",'UpdateConfig':{'Order':'stop-first','Parallelism':1}";
  private static final String START_FIRST = STOP_FIRST.replace("stop", "start");

  @Parameter private boolean isOfUp;
  private final World world = new World();

  private ServiceSpec spec(String template, String rest) {
    return Specs.of(isOfUp, "web", 1, template, rest);
  }

  private static String reserving(long gigabytes) {
    return ",'Resources':{'Reservations':{'MemoryBytes':%d000000000}}".formatted(gigabytes);
  }

  /// Runs the service on n1, and then adds n2.
  private void start(ServiceSpec spec) {
    world.nodes("n1").service(spec).run();
    world.nodes("n2").run();
  }

  private void state(String node, NodeState state) {
    world.nodeState(node, state);
    world.settle();
  }

  private void report(String task, TaskState state, String error) {
    world.report(task, state, error);
    world.settle();
  }

  private void pass(int seconds) {
    world.pass(Duration.ofSeconds(seconds));
    world.settle();
  }

  private void finish() {
    for (int i = 0; i < 12; i++) {
      world.run().pass(Duration.ofSeconds(10));
    }
    world.run();
    assertThat(world.reconcileAll()).isEmpty();
  }

  private String live() {
    return Specs.live(world);
  }

  private Task task(String id) {
    return world.state().task(id).orElseThrow();
  }

  @Test
  void a_silent_task_stays_until_its_successor_serves() {
    start(spec("", PORT));
    state("n1", NodeState.DOWN);

    assertThat(live()).isEqualTo("t1 n1 RUNNING, t2 n2 ASSIGNED");
    assertThat(task("t2").desiredState()).isEqualTo(TaskState.RUNNING);
    var orders = OrdersCodec.read(new NodeTasks(world.state()).shown(task("t2")));
    assertThat(orders.connectionPorts().ports()).containsExactly("80/tcp");

    var started = Task.TaskStatus.of(world.now(), TaskState.RUNNING, StatusTexts.NOT_LISTENING);
    world.put(task("t2").withStatus(started));
    pass(20);
    assertThat(live()).isEqualTo("t1 n1 RUNNING, t2 n2 RUNNING");

    report("t2", TaskState.RUNNING, "");
    assertThat(live()).isEqualTo("t2 n2 RUNNING");
  }

  @Test
  void a_task_whose_node_returns_first_keeps_its_slot_each_time() {
    start(spec("", PORT));
    for (var successor : List.of("t2", "t3")) {
      state("n1", NodeState.DOWN);
      report(successor, TaskState.STARTING, "");
      pass(5);
      state("n1", NodeState.READY);
      report(successor, TaskState.RUNNING, "");
      finish();

      assertThat(live()).isEqualTo("t1 n1 RUNNING");
    }
  }

  @Test
  void the_successor_stays_if_the_returned_node_has_lost_the_container() {
    start(spec("", ""));
    state("n1", NodeState.DOWN);
    state("n1", NodeState.READY);
    pass(2);
    report("t1", TaskState.FAILED, "task: non-zero exit (255)");
    finish();

    assertThat(live()).isEqualTo("t2 n2 RUNNING");
  }

  @Test
  void a_silent_task_stays_while_its_successor_fits_nowhere() {
    start(spec(reserving(6), ""));
    world.service(Specs.of(false, "other", 1, reserving(6), "")).run();
    state("n1", NodeState.DOWN);
    finish();
    assertThat(Specs.nodes(world, "web")).isEqualTo("- n1");

    state("n1", NodeState.READY);
    assertThat(live()).isEqualTo("t1 n1 RUNNING, t2 n2 RUNNING");
  }

  @Test
  void a_successor_that_may_not_restart_is_created_once() {
    start(spec(NEVER, ""));
    state("n1", NodeState.DOWN);
    pass(1);
    report("t2", TaskState.FAILED, "task: non-zero exit (1)");
    finish();
    assertThat(world.state().tasks()).hasSize(2);

    state("n1", NodeState.READY);
    finish();
    assertThat(live()).isEqualTo("t1 n1 RUNNING");
  }

  @Test
  void a_cancelled_successor_does_not_restart_a_task_that_has_ended_for_good() {
    start(spec(NEVER, ""));
    state("n1", NodeState.DOWN);
    state("n1", NodeState.READY);
    finish();
    report("t1", TaskState.COMPLETE, "");
    finish();

    assertThat(live()).isEmpty();
  }

  @Test
  void a_job_on_a_silent_node_does_not_run_twice() {
    var json = "{\"ReplicatedJob\":{\"TotalCompletions\":1}}";
    start(spec(NEVER, "").withMode(ModelJson.read(ServiceMode.class, json)));
    state("n1", NodeState.DOWN);
    finish();

    assertThat(live()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"drain", "down", "label"})
  void an_evicted_task_has_a_successor_whatever_its_restart_policy_says(String cause) {
    start(spec(NEVER + ",'Placement':{'Constraints':['node.labels.off!=yes']}", ""));
    switch (cause) {
      case "drain" -> world.availability("n1", Availability.DRAIN);
      case "down" -> world.nodeState("n1", NodeState.DOWN);
      default -> world.label("n1", "off", "yes");
    }
    finish();

    assertThat(live()).isEqualTo("t2 n2 RUNNING");
  }

  @Test
  void earlier_crashes_do_not_cost_a_drained_task_its_successor() {
    start(spec(",'RestartPolicy':{'Condition':'on-failure','MaxAttempts':2}", ""));
    for (var id : List.of("t1", "t2")) {
      report(id, TaskState.FAILED, "task: non-zero exit (1)");
      finish();
    }
    world.availability(task("t3").nodeId().orElseThrow(), Availability.DRAIN);
    finish();

    assertThat(live()).matches("t4 n. RUNNING");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_stop_first_update_keeps_the_old_task_while_the_successor_fits_nowhere(boolean isGlobal) {
    var mode = isGlobal ? World.global() : ServiceMode.replicated(1);
    world.nodes("n1").service(spec("", STOP_FIRST).withMode(mode)).run();
    for (var template : List.of(reserving(900), ",'Placement':{'Constraints':['node.id==typo']}")) {
      world.update("web", _ -> spec(template, STOP_FIRST).withMode(mode));
      finish();

      assertThat(live()).startsWith("t1 n1 RUNNING");
    }
    world.update("web", _ -> spec(reserving(7), STOP_FIRST).withMode(mode));
    finish();
    assertThat(live()).matches("t[2-9] n1 RUNNING");
  }

  @Test
  void an_update_of_a_global_service_fails_if_no_node_meets_its_constraints() {
    world.nodes("n1").service(spec("", "").withMode(World.global())).run();
    world.update(
        "web",
        _ -> spec(",'Placement':{'Constraints':['node.id==typo']}", "").withMode(World.global()));
    finish();

    assertThat(world.state().service("web").orElseThrow().updateStatus().orElseThrow().message())
        .isEqualTo("update paused: no node fits node.id==typo");
    assertThat(live()).isEqualTo("t1 n1 RUNNING");
  }

  @Test
  void a_successor_that_has_waited_long_for_a_node_still_starts_after_the_old_task_has_stopped() {
    world.nodes("n1").service(spec("", STOP_FIRST)).run();
    world.update("web", _ -> spec(",'Placement':{'Constraints':['node.id==n2']}", STOP_FIRST));
    finish();
    world.nodes("n2").settle();
    report("t2", TaskState.READY, "");
    world.probe();
    world.settle();

    assertThat(task("t1").desiredState()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(task("t2").desiredState()).isEqualTo(TaskState.READY);
    report("t1", TaskState.SHUTDOWN, "");
    assertThat(task("t2").desiredState()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void a_successor_takes_the_room_of_its_old_task() {
    world.nodes("n1").service(spec(reserving(5), STOP_FIRST)).run();
    world.update("web", _ -> spec(reserving(6), STOP_FIRST));
    finish();

    assertThat(live()).isEqualTo("t2 n1 RUNNING");
  }

  @Test
  void a_start_first_update_keeps_the_replicas_spread() {
    world.nodes("n1", "n2").service(Specs.of(isOfUp, "web", 2, "", START_FIRST)).run();
    world.service(Specs.of(false, "load", 3, ",'Placement':{'Constraints':['node.id==n2']}", ""));
    world.run().image("web", "v2");
    finish();

    assertThat(Specs.nodes(world, "web")).isEqualTo("n1 n2");
  }

  @Test
  void an_update_stops_first_if_the_subnet_has_no_spare_address() {
    world.nodes("n1").network("net", "10.0.0.0/28", false);
    var template = ",'Networks':[{'Target':'net'}]";
    world.service(spec(template, START_FIRST)).run();
    world.service(Specs.of(false, "load", 20, template, "")).run();
    long running =
        world.state().tasks().values().stream().filter(it -> it.nodeId().isPresent()).count();
    world.scale("load", (int) running - 1);
    world.run().image("web", "v2");
    finish();

    assertThat(world.state().service("web").orElseThrow().updateStatus().map(it -> it.state()))
        .isEqualTo(Optional.of("completed"));
    assertThat(task("t1").isLive()).isFalse();
  }
}
