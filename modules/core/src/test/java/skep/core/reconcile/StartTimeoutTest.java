package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmReports;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.StartTimeout;

/// What the leader and the list of problems make of a task with data that is not healthy yet.
class StartTimeoutTest {
  private static final String OVERDUE = "not healthy within 15m0s: no response";

  private final World world = new World().nodes("n1");

  private void update(int replicas) {
    world.service(
        ModelJson.read(
            ServiceSpec.class,
            """
            {"Name": "db", "Labels": {"%s": "true"}, "Mode": {"Replicated": {"Replicas": %d}},
             "UpdateConfig": {"FailureAction": "rollback", "Parallelism": 0},
             "TaskTemplate": {"ContainerSpec": {"Image": "db:1",
               "Mounts": [{"Type": "bind", "Source": "/srv/db", "Target": "/db"}]}}}
            """
                .formatted(ComposeLabels.MARK, replicas)));
    world.run();
    world.image("db", "db:2");
    for (int i = 0; i < 5; i++) {
      world.probe();
      world.settle();
      for (var task : world.state().tasks().values()) {
        if (!task.isLive() && !task.state().isTerminal()) {
          world.report(task.id(), TaskState.SHUTDOWN, "");
        } else if (task.state() == TaskState.ASSIGNED) {
          world.report(task.id(), TaskState.READY, "");
        }
      }
    }
    live().forEach(task -> world.report(task.id(), TaskState.STARTING, "not healthy yet: x"));
    world.settle();
    assertThat(live()).hasSize(replicas).allMatch(task -> task.desiredState() == TaskState.RUNNING);
  }

  private List<Task> live() {
    return world.state().tasks().values().stream().filter(Task::isLive).toList();
  }

  private Service service() {
    return world.state().service("db").orElseThrow();
  }

  private List<Problem> problems() {
    var nodes = List.copyOf(world.state().nodes().values());
    var health = ServiceHealth.of(service(), world.state().tasks().values(), nodes, world.now());
    return ProblemList.of(List.of(health), nodes, List.of(), SwarmReports.NONE, world.now());
  }

  @Test
  void an_overdue_task_is_a_problem_until_it_is_healthy_and_is_not_rolled_back() {
    update(1);
    var id = live().getFirst().id();
    assertThat(problems()).isEmpty();

    world.report(id, TaskState.STARTING, OVERDUE);
    world.pass(Duration.ofHours(1));
    world.reconcileAll();
    assertThat(live()).extracting(Task::id).containsExactly(id);
    assertThat(problems())
        .extracting(problem -> problem.tone() + " " + problem.text() + " | " + problem.fix())
        .containsExactly(
            "BAD db fails: "
                + OVERDUE
                + "; left running because it has data (0/1 tasks run) | skep service logs db");

    world.report(id, TaskState.RUNNING, "");
    world.pass(Duration.ofMinutes(1));
    world.settle();
    assertThat(problems()).isEmpty();
    assertThat(service().updateStatus().orElseThrow().state()).isEqualTo("completed");
  }

  @Test
  void a_longer_timeout_ends_the_problem_before_the_node_reports_again() {
    update(1);
    world.report(live().getFirst().id(), TaskState.STARTING, OVERDUE);
    var labels = new TreeMap<>(service().labels());
    labels.put(StartTimeout.LABEL, "2h");
    world.update("db", spec -> spec.withLabels(labels));
    world.settle();

    assertThat(problems()).isEmpty();
  }

  @Test
  void the_failure_of_another_replica_pauses_the_update_instead_of_rolling_it_back() {
    update(2);
    var importing = live().getFirst();
    world.report(live().getLast().id(), TaskState.FAILED, "task: non-zero exit (1)");
    world.settle();

    assertThat(live()).contains(importing);
    assertThat(service().updateStatus().orElseThrow().isPaused()).isTrue();
  }

  @Test
  void it_survives_a_loss_of_contact_with_its_node() {
    update(1);
    var id = live().getFirst().id();
    world.nodeState("n1", NodeState.DOWN);
    world.settle();
    assertThat(live().getFirst().status().err()).startsWith("node n1 is down");

    world.nodeState("n1", NodeState.READY);
    world.settle();
    world.pass(Duration.ofMinutes(1));
    world.settle();
    assertThat(world.state().task(id).filter(Task::isLive).map(Task::reason))
        .isEqualTo(Optional.of("starting"));
  }
}
