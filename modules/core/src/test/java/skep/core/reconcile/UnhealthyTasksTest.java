package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.dispatch.NodeTasks;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.OrdersCodec;
import skep.core.overlay.table.OverlayRouter;
import skep.core.routing.IngressRouter;
import skep.core.store.Draft;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;

/// What the leader and the views make of a task of `skep up` that has turned unhealthy.
class UnhealthyTasksTest {
  private final World world = new World().nodes("n1").network("app", "10.0.1.0/24", false);

  /// @param labels pairs of key and value
  private static ServiceSpec spec(String name, int replicas, String... labels) {
    var all = new TreeMap<>(Map.of(ComposeLabels.MARK, "true", ClusterObject.STACK_LABEL, "shop"));
    for (int i = 0; i < labels.length; i += 2) {
      all.put(labels[i], labels[i + 1]);
    }
    return World.in("app", name, replicas).withLabels(all);
  }

  private List<Task> live(String service) {
    return world.state().tasksOfService(service).values().stream().filter(Task::isLive).toList();
  }

  private void check(Task task, boolean passes) {
    var container =
        ContainerStatus.of("c", 1, 0)
            .withUnhealthy(passes ? Optional.empty() : Optional.of("no response"));
    world.put(task.withStatus(task.status().withContainerStatus(Optional.of(container))));
    world.settle();
  }

  private Service service(String name) {
    return world.state().service(name).orElseThrow();
  }

  private String order(String name) {
    return OrdersCodec.read(new NodeTasks(world.state()).shown(live(name).getFirst()))
        .health()
        .map(HealthOrder::name)
        .orElse("none");
  }

  private List<String> backends() {
    return OverlayRouter.table(world.state())
        .networks()
        .getFirst()
        .services()
        .getFirst()
        .backends()
        .stream()
        .map(task -> task.id())
        .toList();
  }

  private List<String> problems() {
    var nodes = List.copyOf(world.state().nodes().values());
    var health = ServiceHealth.of(service("web"), live("web"), nodes, world.now());
    return ProblemList.of(List.of(health), nodes, List.of(), SwarmReports.NONE, world.now())
        .stream()
        .map(Problem::text)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "other, x, REPORT, REPLACE",
    "skep.compose.unhealthy, keep, KEEP, KEEP",
    "skep.compose.in-place, /srv, KEEP, KEEP",
    "skep.compose, false, none, none"
  })
  void the_order_follows_the_labels(String label, String value, String before, String after) {
    world.service(spec("web", 1, label, value)).run();
    assertThat(order("web")).isEqualTo(before);
    check(live("web").getFirst(), false);
    assertThat(order("web")).isEqualTo(after);
  }

  @Test
  void a_label_has_it_replaced_in_place_too() {
    world.service(spec("web", 1, ComposeLabels.IN_PLACE, "/", ComposeLabels.UNHEALTHY, "replace"));
    world.run();
    assertThat(order("web")).isEqualTo("REPORT");
  }

  @Test
  void it_is_kept_while_any_dependency_is_away() {
    world.service(spec("db", 1)).service(spec("setup", 1, ComposeOrder.AFTER, "db"));
    world.service(spec("web", 1, ComposeOrder.AFTER, "setup")).run().run();
    check(live("web").getFirst(), false);
    assertThat(order("web")).isEqualTo("REPLACE");

    var changed = new TreeSet<String>();
    var before = world.state();
    var draft = new Draft(before);
    draft.put(live("db").getFirst().withDesiredState(TaskState.SHUTDOWN));
    HealthOrder.changed(before, draft.state(), draft.batch()).forEach(it -> changed.add(it.name()));
    assertThat(changed).containsExactly("setup", "web");

    check(live("db").getFirst(), false);
    assertThat(order("web")).as("unhealthy").isEqualTo("KEEP");
    check(live("db").getFirst(), true);
    assertThat(order("web")).isEqualTo("REPLACE");
    world.nodeState("n1", NodeState.DISCONNECTED);
    assertThat(order("web")).as("disconnected").isEqualTo("KEEP");
    world.nodeState("n1", NodeState.READY);
    world.scale("db", 0);
    world.run();
    assertThat(order("web")).as("stopped").isEqualTo("KEEP");
    world.remove(Service.KIND, "db");
    assertThat(order("web")).as("removed").isEqualTo("KEEP");
  }

  @Test
  void it_leaves_the_balancer_and_is_a_problem_until_it_recovers() {
    world.service(spec("web", 2)).run();
    var both = backends();
    check(live("web").getFirst(), false);
    assertThat(backends()).containsExactly(live("web").getLast().id());
    assertThat(problems())
        .containsExactly("web fails: unhealthy: no response (1/2 tasks are healthy)");

    check(live("web").getLast(), false);
    assertThat(backends()).as("while none is healthy").isEqualTo(both);
    assertThat(live("web")).noneMatch(task -> IngressRouter.isServing(world.state(), task));

    live("web").forEach(task -> check(task, true));
    assertThat(backends()).isEqualTo(both);
    assertThat(problems()).isEmpty();
  }

  @Test
  void a_dependent_waits_until_it_recovers() {
    world.service(spec("db", 1)).run();
    check(live("db").getFirst(), false);
    var needs = new TreeMap<>(Map.of("db", DependencyCondition.SERVICE_HEALTHY));
    world.service(spec("web", 1).withDependsOn(needs)).run();
    assertThat(live("web").getFirst().state()).isEqualTo(TaskState.NEW);

    check(live("db").getFirst(), true);
    world.run();
    assertThat(live("web").getFirst().state()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void it_fails_the_update_that_monitors_it() {
    world.service(spec("web", 1, ComposeLabels.UNHEALTHY, "keep")).run();
    world.image("web", "web:2");
    world.run();
    check(live("web").getFirst(), false);

    assertThat(service("web").updateStatus().orElseThrow().message())
        .isEqualTo("update paused: web.1 turned unhealthy");
  }
}
