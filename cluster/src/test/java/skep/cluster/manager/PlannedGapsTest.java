package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.model.ComposeLabels;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.PortConfig.IngressAddress;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.PortStatus;
import skep.model.Task.TaskState;

/// What the ingress table tells clients while a service's only task is replaced, moved or lost.
class PlannedGapsTest {
  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;
  private final List<String> seen = new ArrayList<>();

  private static ServiceSpec web(String... volumes) {
    var ports =
        List.of(
            PortConfig.of("tcp", 80, 8080, "ingress"), PortConfig.of("udp", 80, 8080, "ingress"));
    var spec = DataWorld.spec("web", 1, volumes).withEndpointSpec(new EndpointSpec("vip", ports));
    return labelled(spec, "skep.route.a.test", "80");
  }

  private static ServiceSpec labelled(ServiceSpec spec, String name, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(name, value);
    return spec.withLabels(labels);
  }

  private String id() {
    return swarm.service("web").id();
  }

  private Task newest() {
    return world.state().tasks().values().stream()
        .filter(Task::isLive)
        .reduce((_, last) -> last)
        .orElseThrow();
  }

  /// Notes what clients get once the leader has acted: `task`, `wait` or `fail`.
  private void look() {
    world.pass(Duration.ofMillis(1));
    world.settle();
    for (var task : world.state().tasks().values()) {
      if (task.state() == TaskState.RUNNING && task.status().portStatus().isEmpty()) {
        var address =
            new IngressAddress("172.17.0.2", List.of(PortConfig.of("tcp", 80, 32_001, "ingress")));
        world.put(
            task.withStatus(
                task.status()
                    .withPortStatus(Optional.of(new PortStatus(List.of(), Optional.of(address))))));
      }
    }
    var table = IngressRouter.table(world.state(), 1);
    var route = table.httpRoutes().getFirst();
    assertThat(table.routes())
        .extracting(port -> port.holdMillis())
        .containsExactly(route.holdMillis(), 0);
    var now = !route.backends().isEmpty() ? "task" : route.holdMillis() > 0 ? "wait" : "fail";
    if (seen.isEmpty() || !seen.getLast().equals(now)) {
      seen.add(now);
    }
  }

  private int holdMillis() {
    return IngressRouter.httpRoutes(world.state()).getFirst().holdMillis();
  }

  private void start(ServiceSpec spec) {
    swarm.deploy(spec);
    look();
  }

  /// Leader and agents act in turn, while time nearly stands still.
  private void proceed() {
    for (int step = 0; step < 8; step++) {
      look();
      world.agentsAct();
    }
    look();
  }

  @ParameterizedTest
  @CsvSource({
    "update, task wait task",
    "restart, task wait task",
    "drain, task wait task",
    "crash, task fail task",
    "exit, task fail task",
    "node down, task fail task",
    "stop and start, task fail task",
    "drain of all, task wait fail",
    "update to nowhere, task"
  })
  void clients_wait_only_for_what_skep_has_planned(String event, String expected) {
    start(web());
    var task = newest();
    var node = task.nodeId().orElseThrow();

    switch (event) {
      case "update" -> world.image(id(), "web:2");
      case "restart" -> swarm.send(new ControlRequest.RestartTask(task.id()));
      case "drain" -> world.availability(node, Availability.DRAIN);
      case "crash" -> world.report(task.id(), TaskState.FAILED, "task: non-zero exit (1)");
      case "exit" -> world.report(task.id(), TaskState.COMPLETE, "");
      case "node down" -> world.nodeState(node, NodeState.DOWN);
      case "stop and start" -> {
        world.scale(id(), 0);
        look();
        world.scale(id(), 1);
      }
      case "drain of all" ->
          List.of("n1", "n2", "n3").forEach(each -> world.availability(each, Availability.DRAIN));
      default -> world.update(id(), spec -> DataWorld.on("nowhere", spec));
    }
    proceed();
    world.pass(Duration.ofSeconds(10));
    proceed();

    assertThat(String.join(" ", seen)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_failed_new_task_ends_the_wait_and_a_rollback_begins_another(boolean isOfUp) {
    var spec = isOfUp ? labelled(web("data"), ComposeLabels.MARK, "true") : web("data");
    start(spec);
    var old = newest().id();

    world.image(id(), "web:bad");
    while (!world.state().task(old).orElseThrow().state().isTerminal()) {
      look();
      world.agentsAct();
    }
    look();
    world.report(newest().id(), TaskState.FAILED, "task: non-zero exit (1)");
    look();
    world.image(id(), "web:1");
    proceed();

    assertThat(seen).containsExactly("task", "wait", "fail", "wait", "task");
  }

  @Test
  void clients_wait_through_all_phases_of_a_move() {
    start(web("data"));
    var nodes = new CopyingNodes(swarm);
    var target = newest().nodeId().orElseThrow().equals("n3") ? "n2" : "n3";
    var holds = new ArrayList<Integer>();
    world.onCommit((_, after, _) -> {
      boolean runs =
          after.tasks().values().stream().anyMatch(task -> IngressRouter.isServing(after, task));
      if (!runs) {
        holds.add(IngressRouter.httpRoutes(after).getFirst().holdMillis());
      }
    });

    swarm.ask(
        new ControlRequest.MoveVolume("data", Optional.of(target), Optional.empty(), List.of()));
    while (nodes.succeed()) {
      look();
    }

    assertThat(newest().nodeId()).contains(target);
    assertThat(seen).containsExactly("task", "wait", "task");
    assertThat(holds).containsOnly(30_000);
  }

  @Test
  void a_drain_does_not_hold_clients_of_a_volume_that_stays() {
    start(web("data"));

    world.availability(newest().nodeId().orElseThrow(), Availability.DRAIN);
    proceed();

    assertThat(seen.getLast()).isEqualTo("fail");
  }

  @Test
  void new_tasks_may_not_listen_yet_until_the_update_has_completed() {
    start(web());
    world.image(id(), "web:2");
    proceed();
    assertThat(holdMillis()).isEqualTo(30_000);

    world.pass(Duration.ofSeconds(10));
    look();

    assertThat(holdMillis()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "0s, 0", "1.5s, 1500", "10m, 600000"})
  void a_label_sets_the_time(String value, int millis) {
    start(labelled(web(), "skep.hold-time", value));

    world.image(id(), "web:2");
    look();

    assertThat(holdMillis()).isEqualTo(millis);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "30", "-1s", "11m", "off"})
  void a_bad_label_is_refused(String value) {
    assertThatThrownBy(() -> swarm.deploy(labelled(web(), "skep.hold-time", value)))
        .hasMessageContaining("for the label skep.hold-time: use a duration of at most 10m");
  }
}
