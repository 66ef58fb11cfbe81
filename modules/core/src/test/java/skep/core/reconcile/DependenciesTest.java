package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.SampleRecords;
import skep.model.ClusterObject;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

/// The stack web -> db, and when the tasks of web may start.
final class DependenciesTest {
  /// Longer than the delay before a restart.
  private static final Duration DELAY = Duration.ofMinutes(1);

  private final World world = new World().nodes("n1");

  private static ServiceSpec spec(String name, int replicas) {
    var labels = new TreeMap<String, String>();
    labels.put(ClusterObject.STACK_LABEL, "shop");
    return World.spec(name, ServiceMode.replicated(replicas)).withLabels(labels);
  }

  private void web(DependencyCondition condition) {
    var dependencies = new TreeMap<String, DependencyCondition>();
    dependencies.put("db", condition);
    world.service(spec("web", 1).withDependsOn(dependencies));
  }

  @BeforeEach
  void makeDatabase() {
    world.service(spec("db", 2));
    world.settle();
  }

  private Task newest(String service) {
    return world.state().tasksOfService(service).values().stream()
        .max(Comparator.comparing(Task::createdAt))
        .orElseThrow();
  }

  /// What the newest task of web waits for; empty: it is on its way.
  private String awaited() {
    world.settle();
    var task = newest("web");
    assertThat(task.state() == TaskState.NEW).isEqualTo(!task.status().err().isEmpty());
    return task.status().err();
  }

  private void report(TaskState state, String... tasks) {
    List.of(tasks).forEach(task -> world.report(task, state, ""));
  }

  @Test
  void a_service_waits_for_one_task_or_for_all() {
    web(DependencyCondition.SERVICE_HEALTHY);
    assertThat(awaited()).isEqualTo("waits for db to be healthy");
    report(TaskState.RUNNING, "t1");
    assertThat(awaited()).isEqualTo("waits for db to be healthy");
    report(TaskState.RUNNING, "t2");
    assertThat(awaited()).isEmpty();

    world.remove(Service.KIND, "web");
    world.run();
    report(TaskState.FAILED, "t2");
    web(DependencyCondition.SERVICE_STARTED);
    assertThat(awaited()).isEmpty();
    assertThat(world.reconcileAll()).isEmpty();
  }

  @Test
  void a_service_waits_for_a_job() {
    world.template(
        "db",
        template ->
            template.withRestartPolicy(
                new RestartPolicy(RestartCondition.NONE, Optional.empty(), 0, Optional.empty())));
    web(DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY);
    world.run();
    assertThat(awaited()).isEqualTo("waits for db to complete successfully");

    report(TaskState.COMPLETE, newest("db").id());
    assertThat(awaited()).isEmpty();
  }

  @Test
  void a_service_waits_for_a_global_job_on_every_node() {
    runJob(World.globalJob());
    var tasks = List.copyOf(world.state().tasksOfService("db").keySet());

    report(TaskState.COMPLETE, tasks.getFirst());
    assertThat(awaited()).isEqualTo("waits for db to complete successfully");
    report(TaskState.COMPLETE, tasks.getLast());
    assertThat(awaited()).isEmpty();
  }

  @Test
  void a_slot_of_a_job_that_has_completed_twice_counts_once() {
    runJob(SampleRecords.jobMode(1, 2));
    var first = newest("db");
    world.nodeState(first.nodeId().orElseThrow(), NodeState.DOWN);
    world.run();

    report(TaskState.COMPLETE, first.id(), newest("db").id());

    assertThat(awaited()).isEqualTo("waits for db to complete successfully");
  }

  private void runJob(ServiceMode mode) {
    world.remove(Service.KIND, "db");
    world.run().nodes("n2").service(World.spec("db", mode).withLabels(spec("db", 1).labels()));
    web(DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY);
    world.run();
  }

  @Test
  void once_released_a_service_waits_again_only_after_the_whole_stack_stood_still() {
    web(DependencyCondition.SERVICE_HEALTHY);
    world.run();
    var first = newest("web");
    assertThat(first.state()).isEqualTo(TaskState.RUNNING);

    report(TaskState.FAILED, "t1");
    report(TaskState.FAILED, first.id());
    world.pass(DELAY);
    assertThat(awaited()).as("db.2 runs").isEmpty();

    world.run();
    for (var task : world.state().tasks().values()) {
      if (!task.state().isTerminal()) {
        report(TaskState.FAILED, task.id());
      }
    }
    world.pass(DELAY);
    assertThat(awaited()).isEqualTo("waits for db to be healthy");
  }

  @Test
  void nothing_waits_for_a_service_that_was_removed_or_has_no_replicas() {
    web(DependencyCondition.SERVICE_HEALTHY);
    assertThat(awaited()).isNotEmpty();
    world.scale("db", 0);
    assertThat(awaited()).isEmpty();

    world.remove(Service.KIND, "web");
    world.run();
    world.scale("db", 1);
    web(DependencyCondition.SERVICE_HEALTHY);
    assertThat(awaited()).isNotEmpty();
    world.remove(Service.KIND, "db");
    assertThat(awaited()).isEmpty();
  }

  @Test
  void a_service_that_has_completed_for_good_has_started() {
    var once = new RestartPolicy(RestartCondition.NONE, Optional.empty(), 0, Optional.empty());
    var init = spec("init", 1);
    world.service(init.withTaskTemplate(init.taskTemplate().withRestartPolicy(once)));
    var dependencies = new TreeMap<String, DependencyCondition>();
    dependencies.put("init", DependencyCondition.SERVICE_STARTED);
    dependencies.put("db", DependencyCondition.SERVICE_STARTED);
    world.service(spec("web", 1).withDependsOn(dependencies));
    world.settle();

    report(TaskState.COMPLETE, newest("init").id());
    assertThat(awaited()).isEqualTo("waits for db to start");
    report(TaskState.RUNNING, "t1");
    assertThat(awaited()).isEmpty();
  }

  @Test
  void a_service_that_completed_and_starts_again_is_waited_for() {
    report(TaskState.COMPLETE, "t1", "t2");
    web(DependencyCondition.SERVICE_STARTED);

    assertThat(awaited()).isEqualTo("waits for db to start");
  }
}
